/** Draws hosts, times and durations that fit a mesh, for the strategies. */

import type { Stream } from '../world/random.ts';
import type { PlanMesh } from './fault.ts';
import { WallClocks } from './wall-clocks.ts';

interface FaultSamplerSetup {
  readonly mesh: PlanMesh;
  /** When the faults are over. */
  readonly healAtMs: number;
  readonly chance: Stream;
}

/** The target of a fault: a host, and the other end of one of its links. */
export interface Target {
  readonly host: number;
  readonly other: number;
}

export class FaultSampler {
  readonly mesh: PlanMesh;
  readonly healAtMs: number;
  readonly chance: Stream;
  readonly wallClocks: WallClocks;

  constructor({ mesh, healAtMs, chance }: FaultSamplerSetup) {
    this.mesh = mesh;
    this.healAtMs = healAtMs;
    this.chance = chance;
    this.wallClocks = new WallClocks(mesh, chance.chance(0.5));
  }

  get hostCount(): number {
    return this.mesh.voters + this.mesh.members;
  }

  /** All hosts, by index. */
  hosts(): number[] {
    return Array.from({ length: this.hostCount }, (_, host) => host);
  }

  /** Draws a host, mostly a voter, because other peers depend on voters. */
  host(): number {
    return this.chance.chance(0.7) ? this.voter() : this.chance.below(this.hostCount);
  }

  voter(): number {
    return this.chance.below(this.mesh.voters);
  }

  /** A host that `host` may have a link with, other than `host`. */
  peerOf(host: number): number {
    const { voters } = this.mesh;
    const others = this.hosts().filter((other) => {
      return other !== host && (host < voters || other < voters);
    });
    return others.length === 0 ? host : this.chance.pick(others);
  }

  target(host: number = this.host()): Target {
    return { host, other: this.peerOf(host) };
  }

  /** Draws a time before the faults are healed. */
  moment(): number {
    return this.chance.below(Math.max(1, this.healAtMs));
  }

  /** Draws a duration from `least` to `most` leases, in milliseconds. */
  leases(least: number, most: number): number {
    const { leaseMs } = this.mesh;
    return this.chance.between(Math.floor(least * leaseMs), Math.floor(most * leaseMs));
  }

  /**
   * Draws the duration of a fault. Most are short, or near a timeout of the protocol. A handshake
   * times out after half a lease. A silent link and a session end after one lease.
   */
  spell(): number {
    const { chance } = this;
    if (chance.chance(0.3)) return this.leases(0.01, 0.3);
    if (chance.chance(0.4)) return this.leases(0.4, 0.7);
    if (chance.chance(0.7)) return this.leases(0.9, 1.4);
    return this.leases(1.4, 3);
  }

  /** Draws how long a process is down. Most processes restart at once. */
  downTime(): number {
    return this.chance.chance(0.6) ? this.chance.between(0, 40) : this.spell();
  }
}
