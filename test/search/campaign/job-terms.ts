/** The parameters that a story passes to the job and `runOnce` checks, and their shared helpers. */

import { LockmeshError } from '../../../src/peer/index.ts';
import type { Sim, SimProcess } from '../../../src/sim/index.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { currentWitness } from './witness.ts';

export type JobGoal =
  | 'a fire was known after its winner had failed'
  | 'a fire was known to a process that began after it'
  | 'a fire was known after all its callers had ended'
  | 'a fire was known after all voters had changed'
  | 'a fire was known in another mesh'
  | 'a fire was skipped for an overlap'
  | 'a scheduler made up for a fire without a time'
  | 'a voter had no room for a fire'
  | 'a waiter ran the work after a crash'
  | 'a waiter ran the work after a throw'
  | 'a late run followed skipped due times'
  | 'a first run started late'
  | 'a missed run was reported'
  | 'a run of a lost voter was not repeated'
  | 'a run was reported without history'
  | 'an unsaved run was not repeated'
  | 'a new instance caught up'
  | 'a new instance continued a due time'
  | 'a record from a wrong clock was ignored'
  | 'a paused writer resumed after a later save'
  | 'a run was restored beside a truncated file'
  | 'a start window was full'
  | 'a container was restarted at once'
  | 'a status was late'
  | 'an address was reused'
  | 'a disk call ended late'
  | 'a manual rerun failed'
  | 'a voter overtook a slow member'
  | 'a burst of runs was spread over several turns'
  | 'a retry followed a full crash'
  | 'a crash loop reached its limit'
  | 'a stop took an attempt back'
  | 'an attempt began beside paused work'
  | 'an attempt followed a crash'
  | 'an attempt followed an error of the mesh'
  | 'instances called half a period apart';

export interface Terms {
  readonly sim: Sim;
  /** The time between two fires. A whole number of seconds, and about a lease. */
  readonly periodMs: number;
  /**
   * - `steady`: each running process has a quorum, and is never paused. A call may fail only if
   *   its process stops, or if the voters have no room for its occurrence string.
   * - `rough`: calls may fail. No fire may run twice.
   * - `harsh`: a fire may run twice if the check `records` has excused a loss.
   */
  readonly faultLevel: 'steady' | 'rough' | 'harsh';
  check(check: string, isTrue: boolean, message: string): void;
}

/**
 * A crash this close to the due time can fall between a run's record and its start, or lose the
 * record of a run that has started. This allows for clock skew, and for a delayed message.
 */
export const crashWindowMs = 500;

const expectedCodes = ['ERR_LOCK_LOST', 'ERR_NO_QUORUM', 'ERR_OVERLOADED', 'ERR_PEER_CLOSED'];

export function mayFail({ faultLevel }: Terms, { signal }: SimProcess, error: unknown): boolean {
  const isExpected = error instanceof LockmeshError && expectedCodes.includes(error.code);
  return isExpected && (faultLevel !== 'steady' || signal.aborted);
}

export function hasLostRecords(sim: Sim): boolean {
  return Object.keys(effectsOf(sim)).some((effect) => effect.startsWith('records lost'));
}

export function mayRepeat({ sim, faultLevel }: Terms): boolean {
  return faultLevel === 'harsh' && hasLostRecords(sim);
}

export function isAlive(sim: Sim, { id, peer }: Pick<SimProcess, 'id' | 'peer'>): boolean {
  return sim.node(id).isUp && sim.node(id).peer === peer;
}

export function reach(sim: Sim, goal: JobGoal, isReached: boolean): void {
  if (!isReached) return;
  sim.sometimes(goal);
  currentWitness()?.note(goal);
}

/** Returns a daily cron expression that is next due in about 15 s. */
export function dailySoon(sim: Sim): { readonly due: number; readonly when: string } {
  const due = Math.ceil(sim.node(0).clock.wall / 1_000) * 1_000 + 15_000;
  const at = new Date(due);
  return { due, when: `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *` };
}
