/** Explains the locks that lockmesh takes for jobs and for `runOnce`. */

import type { RecordKind } from '../../peer/jobs/record-names.ts';

export interface Purpose {
  /** What the holder does, for a table. */
  readonly note: string;
  readonly sentence: string;
}

const deciding: Purpose = {
  note: 'decides a fire',
  sentence: 'A call of a job holds this lock for a moment, to see whether its fire has run.',
};

/** The record of the last run has no lock of its own. */
const purposes: Readonly<Record<Exclude<RecordKind, 'last'>, Purpose>> = {
  job: deciding,
  fire: deciding,
  run: {
    note: 'runs a job',
    sentence: 'A peer holds this lock while it runs a job.',
  },
  running: {
    note: 'runs a job alone',
    sentence: 'A job with overlap: false holds this lock while it works, and skips other fires.',
  },
  once: {
    note: 'runOnce',
    sentence: 'runOnce holds this lock while its work runs. The waiters get the result.',
  },
};

/** `undefined` for a lock of the application. */
export function purposeOf(name: string): Purpose | undefined {
  return Object.entries(purposes).find(([kind]) => name.startsWith(`lockmesh:${kind}:`))?.[1];
}
