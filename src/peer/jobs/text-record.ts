/**
 * The record of a fire that is a text. Its name has `job@text`, which several jobs may share: `a`
 * with `b@c`, and `a@b` with `c`. So the record lists their runs, as JSON (rule 15.2).
 */

import type { RecordContent, StoredRecord } from '../../protocol/model/record.ts';

/** The length of its name tells the job; `null` stands for all. `keepMs` counts from the write. */
export type TextRun = readonly [nameLength: number | null, token: number, keepMs: number];

/** @param ms how long after the record's write `keepMs` begins */
export function textRunsOf(
  stored: StoredRecord | null,
  ms: number = stored?.ageMs ?? 0,
): TextRun[] {
  if (!stored?.value) return [];
  const value: number | TextRun[] = JSON.parse(stored.value);
  // The third release writes only the token, and skips the text if the record has any value.
  const runs: TextRun[] = typeof value === 'number' ? [[null, value, stored.keepMs]] : value;
  return runs.map(([nameLength, token, keepMs]) => [nameLength, token, keepMs - ms]);
}

export function contentOfTextRuns(runs: readonly TextRun[]): RecordContent {
  const keepMs = Math.max(0, ...runs.map((run) => run[2]));
  return { value: runs.length === 0 ? '' : JSON.stringify(runs), keepMs, isHistory: false };
}
