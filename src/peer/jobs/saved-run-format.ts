/** The contents of a saved run's file. docs/internals/formats.md describes them. */

import { describeValue } from '../api/words.ts';
import { isCount, isTime, objectOf, orNull } from '../options/shapes.ts';
import { isLastRun, type LastRun } from './last-run.ts';

export interface SavedRun {
  /** By the wall clock. */
  readonly savedAt: number;
  /** `null` if the job's first attempt was withdrawn (rule 15.17). */
  readonly run: LastRun | null;
}

const version = 1;

const hasAttemptFields = objectOf({
  fire: isTime,
  attempt: isCount,
  retries: isCount,
  next: isTime,
});

const isSavedRun = objectOf<SavedRun>({
  savedAt: isTime,
  run: orNull((run): run is LastRun => {
    return isLastRun(run) && (run.attempt === undefined || hasAttemptFields(run));
  }),
});

export function formatSavedRun({ savedAt, run }: SavedRun): string {
  return `${JSON.stringify({ version, savedAt, run })}\n`;
}

/** @throws `Error` that says what is wrong with the file, without quoting the run */
export function parseSavedRun(text: string): SavedRun {
  let value: { readonly version?: unknown };
  try {
    // `trim` also removes the byte order mark that an editor may add.
    value = Object(JSON.parse(text.trim()));
  } catch {
    throw new Error('the file is truncated or is not valid JSON');
  }
  if (value.version !== version) {
    throw new Error(`expected format version ${version}, received ${describeValue(value.version)}`);
  }
  if (!isSavedRun(value)) throw new Error('the file has missing or invalid fields');
  return value;
}
