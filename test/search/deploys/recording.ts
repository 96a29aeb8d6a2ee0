/**
 * The last release's half of the deploy table. A release cannot change, and the simulations are
 * deterministic, so its results are stored. Record them again after a change to how a row is run.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { lastRelease } from '../../support/released.ts';
import { allRows, type Result, type Row, runRows } from './rows.ts';
import { prepareRelease } from './simulator.ts';

/** Each line has a `release`, a `row` and its `result`, as JSON. */
const file = new URL('last-release.ndjson', import.meta.url);

/** A result belongs to the whole definition of its row, so that a changed row has none. */
function subjectOf({ mayBeWorseThan: _, ...row }: Row): object {
  return { release: lastRelease.commit, row };
}

/** Returns the results of the rows that are recorded as they are defined today. */
export function readRecording(rows: readonly Row[] = allRows): Map<Row, Result> {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
  const stored = new Map<string, Result>();
  for (const line of lines) {
    const { result, ...subject } = JSON.parse(line);
    stored.set(JSON.stringify(subject), result);
  }
  const results = new Map<Row, Result>();
  for (const row of rows) {
    const result = stored.get(JSON.stringify(subjectOf(row)));
    if (result !== undefined) results.set(row, result);
  }
  return results;
}

/** Runs these rows on the last release, and keeps the results of the other current rows. */
export async function recordDeploys(rows: readonly Row[] = allRows): Promise<void> {
  const results = readRecording();
  await runRows(await prepareRelease(lastRelease), rows, (row, result) => {
    results.set(row, result);
    console.log(`Recorded ${row.name}`);
  });
  const lines = allRows
    .filter((row) => results.has(row))
    .map((row) => `${JSON.stringify({ ...subjectOf(row), result: results.get(row) })}\n`);
  writeFileSync(file, lines.join(''));
}
