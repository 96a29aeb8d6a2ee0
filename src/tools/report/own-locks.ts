/** Describes the internal locks that lockmesh acquires for jobs and for `runOnce`. */

import type { RecordKind } from '../../peer/jobs/records/record-names.ts';

export interface Purpose {
  /** Short description of what the holder is doing, for a table cell. */
  readonly note: string;
  readonly sentence: string;
}

const deciding: Purpose = {
  note: 'checking a job',
  sentence: 'A job holds this lock briefly to check whether an occurrence has already run.',
};

/** The purpose of each kind of lock. The record `last` has no lock of its own. */
const purposes: Readonly<Record<Exclude<RecordKind, 'last'>, Purpose>> = {
  job: deciding,
  fire: deciding,
  next: deciding,
  run: {
    note: 'running a job',
    sentence: 'A peer holds this lock while it runs a job.',
  },
  running: {
    note: 'running a job, no overlap',
    sentence:
      'A job with overlap: false holds this lock while it runs, so overlapping runs are skipped.',
  },
  once: {
    note: 'runOnce',
    sentence:
      'runOnce holds this lock while its function runs. Waiting callers receive the result.',
  },
};

/** Returns the purpose of an internal lock, or `undefined` for an application's lock. */
export function purposeOf(name: string): Purpose | undefined {
  return Object.entries(purposes).find(([kind]) => name.startsWith(`lockmesh:${kind}:`))?.[1];
}
