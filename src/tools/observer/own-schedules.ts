/** Lists a peer's registered schedules from memory, without acquiring locks or reading files. */

import { createHash } from 'node:crypto';
import {
  isAmount,
  isText,
  listOf,
  objectOf,
  orAbsent,
  type Shape,
} from '../../peer/codec/shapes.ts';
import { listedName } from '../../peer/jobs/records/record-names.ts';
import type { Span } from '../../peer/jobs/timetables/timetable.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { Selection } from './queries.ts';
import type { PlannedJob } from './report.ts';
import { isPlannedJob } from './report-shapes.ts';
import {
  describerOf,
  isListedRun,
  isOverdue,
  keepsRun,
  type ListedRun,
  matcherOf,
  mostUrgent,
  withinBytes,
} from './voter-runs.ts';

/** A schedule, with the due times around its last step on one instance. */
interface Registration extends Span {
  readonly name: string;
}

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
  /** All schedules, even those with a record. Absent if there are too many. */
  readonly registered?: readonly Registration[] | undefined;
}

export const isOwnSchedules: Shape<OwnSchedules> = objectOf<OwnSchedules>({
  planned: listOf(isPlannedJob),
  saved: listOf(isText),
  runs: listOf(isListedRun),
  registered: orAbsent(
    listOf(objectOf<Registration>({ name: isText, due: isAmount, next: isAmount })),
  ),
});

/**
 * Returns a hash of the registered schedules, or an empty string if there are none. It covers only
 * overdue progress, because healthy instances take each step at slightly different times.
 */
export function digestSchedules({ runtime, schedules }: PeerParts): string {
  const wall = runtime.wall();
  const lines = Array.from(schedules.all(), ({ name, progress: { next }, timing }) => {
    return `${name}\n${timing}\n${isOverdue(next, wall) ? next : ''}`;
  });
  if (lines.length === 0) return '';
  return createHash('sha256').update(JSON.stringify(lines.sort())).digest('base64url');
}

export function listSchedules(parts: PeerParts, selection: Selection): OwnSchedules {
  const isWanted = matcherOf(selection);
  const wall = parts.runtime.wall();
  const planned: PlannedJob[] = [];
  const runs: ListedRun[] = [];
  const registered: Registration[] = [];
  for (const schedule of parts.schedules.all()) {
    const name = listedName(schedule.name);
    if (!isWanted(name)) continue;
    const { progress, saved } = schedule;
    const { due, next } = progress;
    registered.push({ name, due, next });
    if (keepsRun(parts, schedule.name)) continue;
    if (saved !== null) {
      const known = { job: name, token: 0, ageMs: wall - saved.startedAt, isLocked: false };
      const job = describerOf(selection)(Object.assign({}, saved, known), wall);
      runs.push({ job, token: 0, startedAt: saved.startedAt });
    } else planned.push({ name, next, ...(isOverdue(next, wall) && { overdue: true }) });
  }
  return {
    planned: withinBytes(planned),
    saved: withinBytes(runs.map(({ job }) => job.name)),
    runs: mostUrgent(runs, selection.limit),
    ...(withinBytes(registered).length === registered.length && { registered }),
  };
}
