/** Singletons with `per: 'always'`, whose work runs on one instance at a time. */

import { describe, expect, test } from 'vitest';
import type { LeaderTerm } from '../../../src/peer/api/election.ts';
import type { RunningSingleton } from '../../../src/peer/api/singleton.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { untilAborted, warningsOf } from '../../support/waiting.ts';
import { meshOfThree, onePeer, voterOptions, type World } from '../../support/world.ts';

describe("a singleton with per: 'always'", () => {
  /** Starts the singleton on three peers in order. `work` also receives the peer's id. */
  async function standing(
    work: (signal: AbortSignal, name: string) => unknown,
  ): Promise<{ world: World; peers: readonly MeshPeer[]; running: readonly RunningSingleton[] }> {
    const { world, peers } = await meshOfThree();
    const running: RunningSingleton[] = [];
    for (const peer of peers) {
      const run = ({ signal }: LeaderTerm): unknown => work(signal, peer.id);
      running.push(peer.singleton('poller', run, { per: 'always' }));
      await world.settle();
    }
    return { world, peers, running };
  }

  test('runs on one peer, and moves to the next after stop() or close()', async () => {
    const log: string[] = [];
    const { world, peers, running } = await standing(async (signal, id) => {
      log.push(`${id} begins`);
      await untilAborted(signal);
      log.push(`${id} ends: ${signal.reason.name}`);
    });
    expect(log).toEqual(['a begins']);
    await world.run(running[0]?.stop());
    expect(log).toEqual(['a begins', 'a ends: AbortError', 'b begins']);
    await world.run(peers[1]?.close(), 1_000);
    expect(log.slice(3)).toEqual(['b ends: PeerClosedError', 'c begins']);
    await running[0]?.[Symbol.asyncDispose]();
    await running[1]?.stop();
    expect(peers.map((peer) => peer.status().held)).toEqual([0, 0, 1]);
    expect(peers[0]?.status().pending).toBe(0);
  });

  test('restarts with a growing backoff whenever the work returns or throws', async () => {
    const starts: number[] = [];
    const { world, peer } = await onePeer(voterOptions('a', ['a']));
    const warnings = warningsOf(peer);
    const work = (): void => {
      starts.push(world.now);
      if (starts.length % 2 === 0) throw new Error('no disk');
    };
    const running = peer.singleton('poller', work, { per: 'always' });
    await world.advance(120_000);
    const pauses = starts.slice(1).map((at, index) => at - (starts[index] ?? 0));
    expect(pauses[0]).toBeLessThanOrEqual(101);
    for (const pause of pauses.slice(8)) expect(pause).toBeGreaterThanOrEqual(5_000);
    expect(Math.max(...pauses)).toBeLessThanOrEqual(10_001);
    expect(warnings[0]).toMatchObject({
      type: 'singleton',
      message: 'Singleton "poller" failed and will be restarted shortly: no disk',
      cause: { message: 'no disk' },
    });
    const failures = warnings.filter(({ type }) => type === 'singleton');
    expect(failures).toHaveLength(Math.floor(starts.length / 2));
    await running.stop();
    await world.advance(60_000);
    expect(starts).toHaveLength(pauses.length + 1);
  });

  test('moves when its lock is lost, and never overlaps itself in one process', async () => {
    let inside = 0;
    let finish = (): void => {};
    const runs: string[] = [];
    const { world } = await standing(async (signal, id) => {
      runs.push(id);
      inside += id === 'a' ? 1 : 0;
      expect(inside).toBeLessThanOrEqual(1);
      await untilAborted(signal);
      if (id === 'a') await new Promise<void>((resolve) => (finish = resolve));
      inside -= id === 'a' ? 1 : 0;
    });
    world.network.cut('a', 'b', 'c');
    await world.advance(20_000);
    expect(runs).toEqual(['a', 'b']);
    world.network.mend('a', 'b', 'c');
    await world.advance(20_000);
    expect(runs).toEqual(['a', 'b']);
    finish();
    await world.advance(1_000);
    expect([runs, inside]).toEqual([['a', 'b'], 0]);
  });

  test('may stop itself', async () => {
    const { world, peer } = await onePeer(voterOptions('a', ['a']));
    let runs = 0;
    const running = peer.singleton(
      'poller',
      async ({ signal }) => {
        runs += 1;
        await running.stop();
        expect(signal.aborted).toBe(true);
      },
      { per: 'always' },
    );
    await world.advance(30_000);
    expect([runs, peer.status().held]).toEqual([1, 0]);
  });
});

describe('workers with the same name on one peer', () => {
  const always = { per: 'always' } as const;
  const starts = {
    singleton: (peer: MeshPeer) =>
      peer.singleton('queue', ({ signal }) => untilAborted(signal), always).stop,
    election(peer: MeshPeer) {
      const election = peer.elect('queue');
      void election.run(({ signal }) => untilAborted(signal)).catch(() => {});
      return election.close;
    },
  };

  test.each(Object.entries(starts))('warn once if a new %s has to wait', async (kind, start) => {
    const { world, peer } = await onePeer();
    const warnings = warningsOf(peer);
    for (let round = 0; round < 2; round++) {
      const stops = [start(peer), start(peer), start(peer)];
      await world.settle();
      await world.run(Promise.all(stops.map((stop) => stop())));
    }
    const message = expect.stringContaining(`The ${kind} "queue" is waiting`);
    expect(warnings).toEqual([{ type: 'same-name', message }]);
  });

  test.each(Object.entries(starts))('do not warn if a %s replaces old work', async (_, start) => {
    const { world, peer } = await onePeer();
    const warnings = warningsOf(peer);
    await world.run(peer.elect('queue').run(() => {}));
    const stopOld = start(peer);
    await world.settle();
    start(peer);
    await world.run(stopOld());
    expect(warnings).toEqual([]);
  });
});
