/** Checks the runs of the jobs that application.ts schedules. */

import assert from 'node:assert/strict';
import type { Mesh } from './mesh.ts';

/** The jobs of the order `cron` whose occurrences are identified by a time or a string. */
export const namedJobs: readonly string[] = ['coordinated', 'timed', 'text'];

export function requireSingleFires({ record: { fires } }: Mesh): void {
  const repeated = fires.filter((key, at) => fires.indexOf(key) !== at);
  assert(repeated.length === 0, `These occurrences ran twice: ${repeated.join(', ')}`);
}
