/** A voter whose state file shows other mesh options waits for the old lease (rule 7.8). */

import { describe, expect, test } from 'vitest';
import { decode, encode } from '../../src/peer/codec/codec.ts';
import type { Peer, PeerOptions } from '../../src/peer/index.ts';
import { Disk, openPeer, voterOptions, World } from '../harness/world.ts';

/** Voters that keep their disks, and restart together. */
class Voters {
  readonly world = new World();
  readonly disks = { a: new Disk(), b: new Disk(), c: new Disk() };
  peers: readonly Peer[] = [];

  /** @returns the peer a */
  async restart(options: PeerOptions = {}, ids: readonly ('a' | 'b' | 'c')[] = ['a', 'b', 'c']) {
    await this.world.run(Promise.all(this.peers.map((peer) => peer.close())));
    const opened = ids.map((id) => {
      const own = { ...voterOptions(id, ids), lease: 4_000, ...options };
      return openPeer(this.world, own, { storage: this.disks[id] });
    });
    this.peers = await Promise.all(opened);
    return this.peers[0] as Peer;
  }

  /** For how many seconds from now no voter votes. */
  async waitSeconds(): Promise<number> {
    const votes = (peer: Peer): boolean => peer.status().voters.some((v) => v.state === 'voting');
    for (let seconds = 0; seconds < 60; seconds += 1) {
      await this.world.advance(seconds === 0 ? 100 : 1_000);
      if (this.peers.some(votes)) return seconds;
    }
    return Number.POSITIVE_INFINITY;
  }
}

/** Voters that have voted with a lease of 4 s. */
async function running(ids?: readonly 'a'[]): Promise<Voters> {
  const voters = new Voters();
  await voters.restart({}, ids);
  expect(await voters.waitSeconds()).toBe(0);
  return voters;
}

describe('after a change, voters wait for the longer lease', () => {
  test.each<[PeerOptions, number]>([
    [{ allowSteal: true }, 4],
    [{ lease: 1_000 }, 4],
    [{ lease: 9_000 }, 9],
    [{ lease: 1_000, members: true }, 4],
    [{ maxClockDrift: 0.02 }, 4],
    [{ quorum: 'unanimous' }, 4],
    [{ lease: 1_000, replicas: 1 }, 4],
  ])('%o: %i s', async (options, seconds) => {
    const voters = await running();
    await voters.restart(options);
    expect(await voters.waitSeconds()).toBe(seconds);
  });

  test('also if the voter is the only one now', async () => {
    const voters = await running();
    await voters.restart({}, ['a']);
    expect(await voters.waitSeconds()).toBe(4);
  });
});

describe('a restart during the wait begins it again', () => {
  test.each<[string, PeerOptions, PeerOptions, number]>([
    ['with the same options', { lease: 1_000 }, { lease: 1_000 }, 4],
    ['with a third set of options', { lease: 1_000 }, { lease: 2_000 }, 4],
    ['with the first options', { lease: 1_000 }, {}, 4],
    ['for the longest of all leases', { lease: 9_000 }, { lease: 1_000 }, 9],
  ])('%s', async (_, second, third, seconds) => {
    const voters = await running();
    await voters.restart(second);
    await voters.world.advance(2_000);
    await voters.restart(third);
    expect(await voters.waitSeconds()).toBe(seconds);
  });
});

describe('voters do not wait', () => {
  test('if only options that may differ between peers have changed', async () => {
    const voters = await running();
    await voters.restart({ linger: 100, quorum: 2, replicas: 3, secret: 'a new secret' });
    expect(await voters.waitSeconds()).toBe(0);
  });

  test('a second time, even if they have granted no lock', async () => {
    const voters = await running();
    await voters.restart({ lease: 1_000 });
    await voters.waitSeconds();
    await voters.restart({ lease: 1_000 });
    expect(await voters.waitSeconds()).toBe(0);
  });

  test('if the old mesh was one process, because its locks ended with it', async () => {
    const voters = await running(['a']);
    await voters.restart({ lease: 1_000 }, ['a']);
    expect(await voters.waitSeconds()).toBe(0);
  });

  test('with the files of an earlier release, which have a record from then on', async () => {
    const voters = await running();
    for (const disk of Object.values(voters.disks)) {
      const { value } = decode(disk.bytes ?? new Uint8Array()) as {
        value: Record<string, unknown>;
      };
      const { version, incarnation, mark, owner, checksum } = value;
      disk.bytes = encode({ version, incarnation, mark, owner, checksum });
    }
    await voters.restart();
    expect(await voters.waitSeconds()).toBe(0);
    await voters.restart({ lease: 1_000 });
    expect(await voters.waitSeconds()).toBe(4);
  });
});

test('if the end of the wait cannot be saved, the next mark saves it', async () => {
  const voters = await running();
  const a = await voters.restart({}, ['a']);
  voters.disks.a.fault = new Error('The disk is full');
  expect(await voters.waitSeconds()).toBe(4);
  voters.disks.a.fault = undefined;
  await voters.world.run(a.acquire('x'));
  await voters.restart({}, ['a']);
  expect(await voters.waitSeconds()).toBe(0);
});

test('a waiting voter says why in its log, its status and its errors', async () => {
  const voters = await running();
  const a = await voters.restart({ lease: 1_000 });
  const warnings: string[] = [];
  a.on('warning', ({ type, message }) => warnings.push(`${type}: ${message}`));
  const call = a.acquire('x', { timeout: 3_000 }).catch((error: Error) => error.message);
  const cause = 'a, b and c vote in 1 s, because the mesh options have changed';
  expect(await voters.world.run(call, 3_001)).toContain(cause);
  expect(warnings).toEqual([
    expect.stringMatching(/^mesh-options: This voter does not vote for 4 s, because its state/),
    expect.stringMatching(/^no-quorum: .* because the mesh options have changed/),
  ]);
  expect(a.status().voters[0]?.reason).toBe(
    'the mesh options have changed, it waits for the old lease',
  );
  await voters.waitSeconds();
  expect(a.status().voters[0]).toMatchObject({ state: 'voting', reason: null });
});
