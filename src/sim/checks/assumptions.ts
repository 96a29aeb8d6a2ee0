/**
 * Decides whether a run still meets the assumptions of each guarantee (protocol section 1). A
 * violation is reported only if it does.
 */

import type { MeshOptions } from '../../protocol/model/configuration.ts';
import type { Fault, FaultStep, PlanMesh } from '../faults/fault.ts';
import { nonPartitioningKinds } from '../faults/fault-catalogue.ts';
import type { Host } from '../world/host.ts';

export class Assumptions {
  /** The smallest `maxClockDrift` that any peer has used. */
  #maxClockDrift: number;
  /** The weakest mesh options that any peer has used. */
  #mesh: PlanMesh;
  readonly #faults: Fault[];
  #hasFrozenClock = false;

  /** @param steps the scheduled faults */
  constructor(mesh: PlanMesh, steps: readonly FaultStep[], maxClockDrift: number) {
    this.#maxClockDrift = maxClockDrift;
    this.#mesh = mesh;
    this.#faults = steps.map(({ fault }) => fault);
  }

  /** Whether locks must be exclusive: clock drift is within its bound, and ids are unique. */
  get guaranteeExclusion(): boolean {
    const faults = this.#faults;
    if (this.#hasFrozenClock || !hasUniqueIds(faults)) return false;
    // Simulated clocks always drift slightly, and that alone must not disable the check.
    const hasDriftFault = faults.some((fault) => fault.do === 'drift');
    const bound = hasDriftFault ? this.#maxClockDrift : Math.max(this.#maxClockDrift, 0.01);
    return rateRatio(this.#mesh, faults) >= 1 - bound && areSuspensionsDetectable(faults);
  }

  /** Whether tokens must increase: no voter forgets its tokens, or clock skew is bounded. */
  get guaranteeTokens(): boolean {
    const faults = this.#faults;
    const keepsStateFiles = this.#mesh.hasDisk && !faults.some(wipes);
    return hasUniqueIds(faults) && (keepsStateFiles || wallClocksAgree(this.#mesh, faults));
  }

  /** Records a fault that the scenario has injected. */
  note(fault: Fault): void {
    this.#faults.push(fault);
  }

  /** Records the options with which a host restarts. */
  noteOptions({ disk, id }: Host, { leaseMs, maxClockDrift, voters }: MeshOptions): void {
    const mesh = this.#mesh;
    const hasDisk = mesh.hasDisk && (disk !== null || voters.every((voter) => voter !== id));
    this.#mesh = { ...mesh, hasDisk, leaseMs: Math.min(leaseMs, mesh.leaseMs) };
    this.#maxClockDrift = Math.min(maxClockDrift, this.#maxClockDrift);
  }

  /** Records that a monotonic clock was frozen. */
  noteFrozen(): void {
    this.#hasFrozenClock = true;
  }
}

/** Returns whether each id runs in only one process, or the peers can refuse the second one. */
function hasUniqueIds(faults: readonly Fault[]): boolean {
  const kinds = faults.map((fault) => fault.do);
  return !kinds.includes('duplicate') || kinds.every((kind) => nonPartitioningKinds.has(kind));
}

function wipes(fault: Fault): boolean {
  return fault.do === 'crash' && fault.disk === 'wiped';
}

/**
 * Returns whether every suspension can be detected. A peer detects a suspension from its wall clock
 * (rule 6.7), which does not work if that clock is also set back.
 */
function areSuspensionsDetectable(faults: readonly Fault[]): boolean {
  const isSetBack = faults.some((fault) => {
    return fault.do === 'strobe' || (fault.do === 'jump' && fault.ms < 0);
  });
  return !isSetBack || !faults.some((fault) => fault.do === 'suspend');
}

/** Returns the rate of the slowest clock divided by the rate of the fastest. */
function rateRatio(mesh: PlanMesh, faults: readonly Fault[]): number {
  const rates = mesh.clocks.map(({ driftPpm }) => driftPpm);
  for (const fault of faults) if (fault.do === 'drift') rates.push(fault.ppm);
  const fastest = 1 + Math.max(0, ...rates) / 1_000_000;
  const slowest = 1 + Math.min(0, ...rates) / 1_000_000;
  return slowest / fastest;
}

/** Returns whether wall clocks stay within a lease of each other and are never set back. */
function wallClocksAgree(mesh: PlanMesh, faults: readonly Fault[]): boolean {
  const least = mesh.clocks.map(({ offsetMs }) => offsetMs);
  const most = [...least];
  for (const fault of faults) {
    if (fault.do === 'strobe') return false;
    if (fault.do !== 'jump') continue;
    if (fault.ms < 0) return false;
    most[fault.host] = (most[fault.host] ?? 0) + fault.ms;
  }
  return Math.max(...most) - Math.min(...least) < mesh.leaseMs;
}
