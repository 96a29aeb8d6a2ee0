/** Which guarantees hold under the faults of a run (section 1 of protocol.md). */

import { quietKinds } from './fault-catalogue.ts';
import type { Fault, PlanMesh } from './plan.ts';

export interface Assumptions {
  /** Clock rates are within the bound, and each id has one process. */
  readonly isExclusive: boolean;
  /** No voter forgets its tokens, or the wall clocks agree well enough. */
  readonly isFenced: boolean;
}

export function assumptionsOf(
  mesh: PlanMesh,
  faults: readonly Fault[],
  maxClockDrift: number,
): Assumptions {
  const kinds = faults.map((fault) => fault.do);
  const isSingle = !kinds.includes('duplicate') || kinds.every((kind) => quietKinds.has(kind));
  const isExclusive =
    isSingle && rateRatio(mesh, faults) >= 1 - maxClockDrift && sleepIsSeen(faults);
  const keepsMarks = mesh.hasDisk && !faults.some(wipes);
  return { isExclusive, isFenced: isSingle && (keepsMarks || wallsAgree(mesh, faults)) };
}

function wipes(fault: Fault): boolean {
  return fault.do === 'crash' && fault.disk === 'wiped';
}

/**
 * A suspended machine finds its leases gone by its wall clock (rule 6.7): not if that was set back
 * by as much.
 */
function sleepIsSeen(faults: readonly Fault[]): boolean {
  const isSetBack = faults.some((fault) => {
    return fault.do === 'strobe' || (fault.do === 'jump' && fault.ms < 0);
  });
  return !isSetBack || !faults.some((fault) => fault.do === 'suspend');
}

/** The rate of the slowest clock, divided by that of the fastest. */
function rateRatio(mesh: PlanMesh, faults: readonly Fault[]): number {
  const rates = mesh.clocks.map(({ driftPpm }) => driftPpm);
  for (const fault of faults) if (fault.do === 'drift') rates.push(fault.ppm);
  const fastest = 1 + Math.max(0, ...rates) / 1_000_000;
  const slowest = 1 + Math.min(0, ...rates) / 1_000_000;
  return slowest / fastest;
}

/** Whether wall clocks stay within a lease of each other, and are never set back. */
function wallsAgree(mesh: PlanMesh, faults: readonly Fault[]): boolean {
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
