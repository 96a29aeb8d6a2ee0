/**
 * Wall clocks that are temporarily wrong. A wrong clock excludes its peer only while it is wrong,
 * does not advance the other peers' clocks, and never makes tokens decrease.
 */

import { describe, expect, test } from 'vitest';
import type { PeerWarning } from '../../../src/peer/api/events.ts';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { Disk, voterOptions, World } from '../../support/world.ts';

const hourMs = 3_600_000;
const leaseMs = 10_000;

/** A machine whose wall clock can be set while its peer runs, and its disk. */
class Machine {
  readonly disk: Disk = new Disk();
  readonly warnings: PeerWarning[] = [];
  aheadMs = 0;
  readonly #world: World;
  readonly #id: string;
  readonly #ids: readonly string[];

  constructor(world: World, id: string, ids: readonly string[]) {
    this.#world = world;
    this.#id = id;
    this.#ids = ids;
  }

  async start(): Promise<MeshPeer> {
    const runtime = this.#world.runtime(this.#id, { storage: this.disk });
    const wall = (): number => runtime.wall() + this.aheadMs;
    const options = { ...voterOptions(this.#id, this.#ids), lease: leaseMs, logger: false };
    const peer = await MeshPeer.open(resolveOptions(options), { ...runtime, wall });
    peer.on('warning', (warning) => this.warnings.push(warning));
    return peer;
  }
}

function machines(world: World, ids: readonly string[]): Machine[] {
  return ids.map((id) => new Machine(world, id, ids));
}

async function lockOnce(world: World, peer: MeshPeer): Promise<number> {
  const asked = peer.acquire('x', { timeout: 5_000 });
  asked.catch(() => {});
  const lock = await world.run(asked, 6_000);
  await lock.release();
  return lock.token;
}

function stateOf(peer: MeshPeer, voter: string): string | undefined {
  return peer.status().voters.find(({ id }) => id === voter)?.state;
}

describe('a wall clock that is two hours ahead for a moment', () => {
  async function glitch(): Promise<{ world: World; a: MeshPeer; c: MeshPeer; all: Machine[] }> {
    const world = new World();
    const all = machines(world, ['a', 'b', 'c']);
    const [a, , c] = await Promise.all(all.map((machine) => machine.start()));
    await world.settle();
    const [, , wrong] = all;
    if (a === undefined || c === undefined || wrong === undefined) throw new Error('No three');
    await lockOnce(world, c);
    wrong.aheadMs = 2 * hourMs;
    await expect(lockOnce(world, c)).rejects.toThrow('of the wall clock of');
    return { world, a, c, all };
  }

  test('excludes its peer, and the others report which clock is ahead', async () => {
    const { a, all } = await glitch();
    expect(stateOf(a, 'c')).toBe('unreachable');
    const [warning] = all[0]?.warnings ?? [];
    expect(warning?.type).toBe('clock-ahead');
    expect(warning?.message).toMatch(
      new RegExp(
        '^Closed the connection to c because its fencing token ' +
          "clock is 7\\d{6} ms ahead of this host's wall clock",
      ),
    );
  });

  test('lets its peer vote again soon after the clock is corrected', async () => {
    const { world, a, c, all } = await glitch();
    const before = await lockOnce(world, a);
    for (const machine of all) machine.aheadMs = 0;
    await world.advance(4 * leaseMs);
    expect(stateOf(a, 'c')).toBe('voting');
    expect(await lockOnce(world, c)).toBeGreaterThan(before);
    expect(all[2]?.warnings.at(-1)?.message).toMatch(/^This peer restarted in-process/);
  });

  test('lets its peer vote again after a restart with the same state file', async () => {
    const { world, a, c, all } = await glitch();
    const before = await lockOnce(world, a);
    await Promise.all([c.close(), world.advance(2_000)]);
    for (const machine of all) machine.aheadMs = 0;
    const again = await all[2]?.start();
    await world.advance(4 * leaseMs);
    expect(stateOf(a, 'c')).toBe('voting');
    expect(again && (await lockOnce(world, again))).toBeGreaterThan(before);
  });
});

describe('wall clocks that are all two hours ahead, and then corrected', () => {
  test.each([
    ['a mesh of one', ['a']],
    ['three voters', ['a', 'b', 'c']],
  ])('with %s, tokens keep increasing, even after a full shutdown', async (_, ids) => {
    const world = new World();
    const all = machines(world, ids);
    for (const machine of all) machine.aheadMs = 2 * hourMs;
    const peers = await Promise.all(all.map((machine) => machine.start()));
    await world.settle();
    const tokens = [await lockOnce(world, peers[0] as MeshPeer)];
    for (const machine of all) machine.aheadMs = 0;
    tokens.push(await lockOnce(world, peers.at(-1) as MeshPeer));
    await Promise.all([...peers.map((peer) => peer.close()), world.advance(2_000)]);
    const next = await Promise.all(all.map((machine) => machine.start()));
    await world.advance(2 * leaseMs);
    tokens.push(await lockOnce(world, next[0] as MeshPeer));
    expect(tokens).toEqual(tokens.toSorted((a, b) => a - b));
    expect(new Set(tokens).size).toBe(3);
  });
});
