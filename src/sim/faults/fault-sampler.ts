/** Draws random hosts, times and durations that suit a mesh. The fault strategies use these. */

import type { Stream } from '../world/random.ts';
import type { PlanMesh } from './fault.ts';
import { WallClocks } from './wall-clocks.ts';

interface FaultSamplerSetup {
  readonly mesh: PlanMesh;
  /** End of the window in which faults are injected. */
  readonly healAtMs: number;
  readonly random: Stream;
}

/** The target of a fault: a host, and the other end of one of its links. */
export interface Target {
  readonly host: number;
  readonly other: number;
}

export class FaultSampler {
  readonly mesh: PlanMesh;
  readonly healAtMs: number;
  readonly random: Stream;
  readonly wallClocks: WallClocks;

  constructor({ mesh, healAtMs, random }: FaultSamplerSetup) {
    this.mesh = mesh;
    this.healAtMs = healAtMs;
    this.random = random;
    this.wallClocks = new WallClocks(mesh, random.chance(0.5));
  }

  get hostCount(): number {
    return this.mesh.voters + this.mesh.members;
  }

  /** Returns the indices of all hosts. */
  hosts(): number[] {
    return Array.from({ length: this.hostCount }, (_, host) => host);
  }

  /** Draws a host. Voters are more likely, because the other peers depend on them. */
  host(): number {
    return this.random.chance(0.7) ? this.voter() : this.random.below(this.hostCount);
  }

  voter(): number {
    return this.random.below(this.mesh.voters);
  }

  /** Draws a different host that `host` may link with. Returns `host` if there is none. */
  peerOf(host: number): number {
    const { voters } = this.mesh;
    const others = this.hosts().filter((other) => {
      return other !== host && (host < voters || other < voters);
    });
    return others.length === 0 ? host : this.random.pick(others);
  }

  target(): Target {
    const host = this.host();
    return { host, other: this.peerOf(host) };
  }

  /** Draws a time before `healAtMs`. */
  moment(): number {
    return this.random.below(Math.max(1, this.healAtMs));
  }

  /** Draws a duration of `least` to `most` lease periods, in milliseconds. */
  leases(least: number, most: number): number {
    const { leaseMs } = this.mesh;
    return this.random.between(Math.floor(least * leaseMs), Math.floor(most * leaseMs));
  }

  /**
   * Draws a fault duration. Most are short or close to a protocol timeout: half a lease for a
   * handshake, and one lease for an unresponsive link or a session.
   */
  duration(): number {
    const { random } = this;
    if (random.chance(0.3)) return this.leases(0.01, 0.3);
    if (random.chance(0.4)) return this.leases(0.4, 0.7);
    if (random.chance(0.7)) return this.leases(0.9, 1.4);
    return this.leases(1.4, 3);
  }

  /** Draws how long a process stays down. Most processes restart almost immediately. */
  downTime(): number {
    return this.random.chance(0.6) ? this.random.between(0, 40) : this.duration();
  }
}
