/** Formats and parses the lines of a job's run log (see docs/internals/formats.md). */

import { describeValue } from '../../api/words.ts';
import { isCount, isTime, objectOf, orNull } from '../../codec/shapes.ts';
import { isLastRun, type LastRun } from '../records/last-run.ts';
import { withValidRecent } from '../records/recent-run-format.ts';

export interface SavedRun {
  /** The latest sequence number that the writer read under the job's lock, plus one. */
  readonly sequence: number;
  /** The token of that lock. It only breaks ties, because a full shutdown can set tokens back. */
  readonly token: number;
  /** Time of the save, on the wall clock. */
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
  sequence: isCount,
  token: isCount,
  savedAt: isTime,
  run: orNull((run): run is LastRun => {
    return isLastRun(run) && (run.attempt === undefined || hasAttemptFields(run));
  }),
});

export function formatSavedRun({ sequence, token, savedAt, run }: SavedRun): string {
  return `${JSON.stringify({ version, sequence, token, savedAt, run: withValidRecent(run) })}\n`;
}

/**
 * Returns the valid line with the highest sequence number. Ties go to the highest token, and then
 * to the last line.
 *
 * @param onError called for damaged lines. The error never quotes the run
 */
export function latestSavedRun(text: string, onError: (error: Error) => void): SavedRun | null {
  const lines: Pick<SavedRun, 'sequence' | 'token'>[] = [];
  const truncated = 'the file is truncated or is not valid JSON';
  const invalid = 'the file has missing or invalid fields';
  // Without a final newline, the next append would be joined to the unfinished line.
  if (!text.endsWith('\n')) onError(new Error(truncated));
  // `trim` also removes the byte order mark that an editor may add.
  for (const line of text.trim().split('\n')) {
    try {
      const value = JSON.parse(line);
      if (value?.version !== version) {
        const received = describeValue(value?.version);
        onError(new Error(`expected format version ${version}, received ${received}`));
      } else if (isCount(value.sequence) && isCount(value.token)) lines.push(value);
      else onError(new Error(invalid));
    } catch {
      onError(new Error(truncated));
    }
  }
  lines.sort((one, other) => one.sequence - other.sequence || one.token - other.token);
  const latest = lines.findLast(isSavedRun);
  if (latest !== lines.at(-1)) onError(new Error(invalid));
  return latest ?? null;
}
