/** Elections from an observer's side, and how quickly a new leader is reported (rule 8.7). */

import { describe, expect, test } from 'vitest';
import type { Leader } from '../../../src/peer/api/election.ts';
import type { StepWatcher } from '../../../src/peer/runtime/runtime.ts';
import { urlOf } from '../../support/manual-network.ts';
import { meshOf, meshOfThree, onePeer, openPeer, voterOptions } from '../../support/world.ts';
import { lead, three, valuesOf } from './elections.ts';

const ids = ['a', 'b', 'c'];

describe('an election', () => {
  test('is won by one peer, and all peers see the winner', async () => {
    const { world, elections, told } = await three();
    expect(elections.map(({ current }) => current)).toEqual([null, null, null]);
    void lead(elections[0]);
    await world.settle();
    void lead(elections[1]);
    await world.settle();
    expect(elections.map(({ isLeader }) => isLeader)).toEqual([true, false, false]);
    expect(valuesOf(elections)).toEqual([urlOf('a'), urlOf('a'), urlOf('a')]);
    expect(elections[2].current).toMatchObject({ peer: 'a' });
    expect(told).toEqual([[urlOf('a')], [urlOf('a')], [urlOf('a')]]);
  });

  test('passes to the next candidate with a greater token when its leader closes', async () => {
    const { world, peers, elections } = await three();
    const over = lead(elections[0]);
    await world.settle();
    void lead(elections[1]);
    await world.settle();
    const before = elections[2].current?.token ?? 0;
    await world.run(peers[0]?.close(), 1_000);
    expect(await over).toBeUndefined();
    expect(elections[2].current?.peer).toBe('b');
    expect(elections[2].current?.token).toBeGreaterThan(before);
    expect([elections[0].current, elections[0].isLeader]).toEqual([null, false]);
  });

  test('goes to the next candidate after its leader is cut off for a lease', async () => {
    const { world, elections, told } = await three();
    void lead(elections[0]);
    await world.settle();
    void lead(elections[1]);
    await world.settle();
    world.network.cut('a', 'b', 'c');
    await world.advance(15_000);
    expect(elections[2].current?.peer).toBe('b');
    expect(told[2]?.at(-1)).toBe(urlOf('b'));
  });

  test('reports the existing leader to later observers, including members', async () => {
    const options = { members: true };
    const { world, a } = await meshOfThree(options);
    void lead(a.elect('chief', { value: 'here' }));
    await world.settle();
    const late = a.elect('chief');
    expect(late.current).toMatchObject({ peer: 'a', value: 'here' });
    const { listen: _, ...member } = { ...voterOptions('m', ids), ...options };
    const m = await openPeer(world, member);
    const seen = m.elect('chief');
    expect(seen.current).toBe(null);
    await world.settle();
    expect(seen.current).toMatchObject({ peer: 'a', value: 'here' });
    await late.close();
    expect(late.current).toBe(null);
    expect(seen.current?.peer).toBe('a');
  });

  test('may have several election objects on one peer', async () => {
    const { world, peers, elections } = await three();
    const [peer] = peers;
    const other = peer?.elect('chief', { value: 'other' });
    if (other === undefined) throw new Error('There is a peer');
    void lead(other);
    await world.settle();
    expect([other.isLeader, elections[0].isLeader]).toEqual([true, false]);
    expect(elections[0].current?.value).toBe('other');
    await elections[0].close();
    expect(other.current?.value).toBe('other');
    void lead(elections[1]);
    await world.run(other.close());
    expect(valuesOf([other, elections[2]])).toEqual([undefined, urlOf('b')]);
  });

  test('is observed again by a peer that restarts with a newer incarnation', async () => {
    const { world, a: old, b } = await meshOfThree();
    await world.run(old.close());
    void lead(b.elect('chief', { value: 'here' }));
    await world.settle();
    // Its first incarnation is not newer than the previous one, so it must choose a new one.
    const a = await openPeer(world, voterOptions('a', ids), { wallOffsetMs: -60_000 });
    const election = a.elect('chief');
    const { incarnation } = a.status();
    await world.advance(12_000);
    expect(a.status().incarnation).toBeGreaterThan(incarnation);
    expect(election.current).toMatchObject({ peer: 'b', value: 'here' });
  });

  test('does not show the holder of a plain lock on its name as leader', async () => {
    const { world, peers, elections } = await three();
    const taken = peers[0]?.acquire('chief', { linger: 1_000 });
    await world.settle();
    expect(elections[1].current).toBe(null);
    await (await taken)?.release();
    // The leader must not reuse the cached lock, because all peers must be notified.
    void lead(elections[0]);
    await world.settle();
    expect(valuesOf(elections)).toEqual([urlOf('a'), urlOf('a'), urlOf('a')]);
  });
});

describe('listeners of an election', () => {
  test('are called on each change, only once with once(), and not after off()', async () => {
    const { world, elections } = await three();
    const [a, b] = elections;
    const seen: (readonly [string, string | undefined])[] = [];
    const always = (leader: Leader | null): void => void seen.push(['on', leader?.peer]);
    b.on('change', always).once('change', (leader) => seen.push(['once', leader?.peer]));
    b.on('change', () => {
      throw new Error('disturbs nobody');
    });
    for (let round = 0; round < 2; round += 1) {
      await world.run(a.run(() => {}));
      b.off('change', always);
    }
    expect(seen).toEqual([
      ['on', 'a'],
      ['once', 'a'],
      ['on', undefined],
    ]);
  });
});

describe('elect()', () => {
  test('throws beyond limits.electionsMax, and on a closed peer', async () => {
    const { world, peer } = await onePeer({ limits: { electionsMax: 1 } });
    const first = peer.elect('x', { value: 'ü'.repeat(512) });
    peer.elect('x');
    expect(() => peer.elect('y')).toThrow(
      'Cannot create election "y": this peer has reached limits.electionsMax',
    );
    expect(await world.run(first.run(() => first.current?.value))).toBe('ü'.repeat(512));
    await world.run(peer.close());
    expect(() => peer.elect('x')).toThrow('Cannot create election "x": the peer was closed');
  });
});

/**
 * Counts the message hops that it takes each core to learn of a grant. The count is 0 for the peer
 * that acquires the lock.
 */
class Trips {
  /** For each peer, the number of hops until it reported the leader. */
  readonly seen = new Map<string, number>();
  /** Total number of frames that contain a LEADER message. */
  words = 0;
  readonly #known = new Map<string, number>();
  /** Hop counts, keyed by the frame's sender, receiver and sequence number. */
  readonly #frames = new Map<string, number>();

  get watcher(): StepWatcher {
    return {
      onStep: ({ peer }, { input, outputs }) => {
        if (input.type === 'frame') {
          const trips = this.#frames.get(`${input.peer} ${peer} ${input.frame.sequence}`);
          if (trips !== undefined && !this.#known.has(peer)) this.#known.set(peer, trips);
        }
        if (outputs.some(({ type }) => type === 'granted')) this.#known.set(peer, 0);
        const known = this.#known.get(peer);
        if (known === undefined) return;
        for (const output of outputs) {
          if (output.type === 'leader' && output.leader !== null) this.seen.set(peer, known);
          if (output.type !== 'frame') continue;
          const { frame, to } = output;
          this.#frames.set(`${peer} ${to} ${frame.sequence}`, known + 1);
          if (frame.messages.some(({ type }) => type === 'leader')) this.words += 1;
        }
      },
    };
  }
}

const voters = ['a', 'b', 'c'] as const;

/** Three voters and two members that all observe one election, which `id` wins. */
async function ledBy(id: 'a' | 'b' | 'c' | 'm' | 'n', replicas = 3) {
  const trips = new Trips();
  const mesh = await meshOf([...voters, 'm', 'n'], { replicas }, { watcher: trips.watcher });
  const { world, peers } = mesh;
  const elections = peers.map((peer) => peer.elect('chief'));
  await world.settle();
  const winner = mesh[id].elect('chief');
  void lead(winner);
  await world.settle();
  return { world, trips, elections, winner };
}

describe('a change of leader', () => {
  test.each(voters)('reaches all peers in one hop if the leader is voter %s', async (id) => {
    const { trips } = await ledBy(id);
    const others = ['a', 'b', 'c', 'm', 'n'].filter((other) => other !== id);
    expect(trips.seen.get(id)).toBe(0);
    expect(others.map((other) => trips.seen.get(other))).toEqual([1, 1, 1, 1]);
    // Each voter sends one LEADER message to each other peer.
    expect(trips.words).toBe(12);
  });

  test('reaches voters in one hop and members in two if the leader is a member', async () => {
    const { trips } = await ledBy('m');
    expect(['m', ...voters, 'n'].map((id) => trips.seen.get(id))).toEqual([0, 1, 1, 1, 2]);
    expect(trips.words).toBe(12);
  });

  test('reaches all peers in at most two hops with replicas: 1', async () => {
    const { trips } = await ledBy('n', 1);
    const decides: string[] = voters.filter((id) => trips.seen.get(id) === 1);
    expect(decides).toHaveLength(1);
    const others = [...voters, 'm'].filter((id) => !decides.includes(id));
    expect(others.map((id) => trips.seen.get(id))).toEqual([2, 2, 2]);
    expect([trips.seen.get('n'), trips.words]).toEqual([0, 4]);
  });

  test('reaches all peers when the leader stops', async () => {
    const { world, elections, winner } = await ledBy('a');
    expect(elections.map(({ current }) => current?.peer)).toEqual(Array(5).fill('a'));
    await world.run(winner.close());
    expect(elections.map(({ current }) => current)).toEqual(Array(5).fill(null));
  });
});
