/** Lists a peer's registered schedules from memory, without acquiring locks or reading files. */

import { createHash } from 'node:crypto';
import { isText, listOf, objectOf, type Shape } from '../../peer/options/shapes.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { Selection } from './questions.ts';
import type { PlannedJob } from './report.ts';
import { isPlannedJob } from './report-shapes.ts';
import {
  describeRun,
  isListedRun,
  keepsRun,
  type ListedRun,
  listedName,
  matcherOf,
  mostUrgent,
  withinBytes,
} from './voter-runs.ts';

/**
 * A peer's schedules for which it has no record. The query's `limit` applies only to `runs`. The
 * other lists ignore it, because a member cannot determine which of their entries will be discarded
 * for having a record on the voters.
 */
export interface OwnSchedules {
  /** The schedules without a saved run. */
  readonly planned: readonly PlannedJob[];
  /** The names of the schedules with a saved run. */
  readonly saved: readonly string[];
  /** The most urgent saved runs. */
  readonly runs: readonly ListedRun[];
}

export const isOwnSchedules: Shape<OwnSchedules> = objectOf<OwnSchedules>({
  planned: listOf(isPlannedJob),
  saved: listOf(isText),
  runs: listOf(isListedRun),
});

/** Returns a hash of the registered schedule names, or an empty string if there are none. */
export function digestSchedules({ schedules }: PeerParts): string {
  const names = Array.from(schedules.all(), ({ name }) => name).sort();
  if (names.length === 0) return '';
  return createHash('sha256').update(JSON.stringify(names)).digest('base64url');
}

export function listSchedules(parts: PeerParts, selection: Selection): OwnSchedules {
  const isWanted = matcherOf(selection);
  const wall = parts.runtime.wall();
  const planned: PlannedJob[] = [];
  const runs: ListedRun[] = [];
  for (const schedule of parts.schedules.all()) {
    if (keepsRun(parts, schedule.name)) continue;
    const name = listedName(schedule.name);
    if (!isWanted(name)) continue;
    const { next, saved } = schedule;
    if (saved !== null) {
      const known = { job: name, token: 0, ageMs: wall - saved.startedAt, isLocked: false };
      const job = describeRun(Object.assign({}, saved, known), wall);
      runs.push({ job, token: 0, startedAt: saved.startedAt });
    } else if (next !== null) planned.push({ name, next: next.getTime() });
  }
  return {
    planned: withinBytes(planned),
    saved: withinBytes(runs.map(({ job }) => job.name)),
    runs: mostUrgent(runs, selection.limit),
  };
}
