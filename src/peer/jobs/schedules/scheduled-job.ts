/** Types shared by the classes that implement a schedule. */

import type { Table } from '../../../protocol/collections/table.ts';
import type { ScheduledRun } from '../../api/schedule.ts';
import type { JobContext } from '../records/record-access.ts';
import type { JobPacer } from './job-pacer.ts';
import type { RunPolicy } from './next-step.ts';
import type { SavedRuns } from './saved-runs.ts';
import type { Timetable } from './timetable.ts';

/** The validated arguments of `peer.schedule`. */
export interface ScheduledJob extends RunPolicy {
  readonly name: string;
  readonly work: (run: ScheduledRun) => unknown;
  readonly timetable: Timetable;
  /** The expression and time zone, for comparing the schedules of two peers. */
  readonly timing: string;
  readonly maxHoldMs: number;
}

export interface ScheduleContext extends JobContext {
  readonly pacer: JobPacer;
  /** `null` unless the peer is in single-host mode. */
  readonly savedRuns: SavedRuns | null;
  /** The files that have a pending save, by job hash. Their schedules may have stopped. */
  readonly unsaved: Table<string, { finish(): Promise<void>; saveWithinDrain(): void }>;
}
