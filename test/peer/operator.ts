/** Starts, restarts and stops peers with fixed voters on the manual clock, as an operator would. */

import { expect } from 'vitest';
import type { PeerOptions } from '../../src/peer/api/options.ts';
import type { MeshPeer } from '../../src/peer/mesh-peer.ts';
import { Disk, isSettled, openPeer, voterOptions, World } from '../support/world.ts';
import { partsOf } from './change-world.ts';

export const leaseMs = 2_000;

export class Operator {
  readonly world: World = new World();
  readonly peers: Map<string, MeshPeer> = new Map();
  readonly disks: Map<string, Disk> | null;

  constructor({ hasDisks }: { hasDisks: boolean }) {
    this.disks = hasDisks ? new Map() : null;
  }

  /** Starts a mesh with these voters. Each letter is one ID. */
  static async of(voters: string, more: PeerOptions = {}, hasDisks = false): Promise<Operator> {
    const operator = new Operator({ hasDisks });
    await operator.start(voters, voters, more);
    for (const id of voters) await operator.untilReady(id);
    return operator;
  }

  peer(id: string): MeshPeer {
    return this.peers.get(id) ?? expect.unreachable(`${id} does not run`);
  }

  /** Starts or restarts these peers together. A peer outside `voters` is a member. */
  async start(ids: string, voters: string, more: PeerOptions = {}): Promise<void> {
    await this.stop(ids);
    for (const id of ids) {
      const role = voters.includes(id) ? {} : { members: true };
      const options = { ...voterOptions(id, [...voters]), lease: leaseMs, ...more, ...role };
      if (this.disks?.has(id) === false) this.disks.set(id, new Disk());
      const storage = this.disks?.get(id) ?? null;
      this.peers.set(id, await this.world.run(openPeer(this.world, options, { storage })));
    }
  }

  async stop(ids: string): Promise<void> {
    for (const id of ids) {
      await this.world.run(this.peers.get(id)?.close(), 1);
      this.peers.delete(id);
    }
  }

  /** Restarts one peer after the other, and waits until each is ready. */
  async roll(ids: string, voters: string, more: PeerOptions = {}): Promise<void> {
    for (const id of ids) {
      await this.start(id, voters, more);
      await this.untilReady(id);
    }
  }

  /** @returns how long it took */
  async untilReady(id: string): Promise<number> {
    const ready = this.peer(id).ready();
    for (let ms = 0; ms < 5 * leaseMs; ms += 100) {
      if (await isSettled(this.world, ready)) return ms;
      await this.world.advance(100);
    }
    return expect.unreachable(`${id} is not ready`);
  }

  /**
   * Waits for changes to finish, and returns the active configuration that all running peers share.
   */
  async outcome(): Promise<object> {
    await this.world.advance(4 * leaseMs);
    const [first, ...others] = [...this.peers.values()].map((peer) => {
      const { configuration, target } = partsOf(peer).mesh.state;
      return { ...configuration, voters: configuration.voters.join(''), target };
    });
    for (const other of others) expect(other).toEqual(first);
    expect(first?.target).toBeNull();
    return first ?? {};
  }
}
