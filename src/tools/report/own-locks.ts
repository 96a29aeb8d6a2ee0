/** Explains the locks that lockmesh takes for jobs and for `runOnce`. */

import type { RecordKind } from '../../peer/jobs/record-names.ts';

export interface Purpose {
  /** What the holder does, for a table. */
  readonly note: string;
  readonly sentence: string;
}

const deciding: Purpose = {
  note: 'checking a job',
  sentence: 'A job holds this lock briefly to check whether an occurrence has already run.',
};

/** The record of the last run has no lock of its own. */
const purposes: Readonly<Record<Exclude<RecordKind, 'last'>, Purpose>> = {
  job: deciding,
  fire: deciding,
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

/** `undefined` for a lock of the application. */
export function purposeOf(name: string): Purpose | undefined {
  return Object.entries(purposes).find(([kind]) => name.startsWith(`lockmesh:${kind}:`))?.[1];
}
