/**
 * Optimized code finds what it has stored.
 */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const program = fileURLToPath(new URL('../../dist/test/faults/crowded-tables.js', import.meta.url));

test('each of 500 calls for one of 32 names is answered', async () => {
  const args = ['--no-concurrent-recompilation', program];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toBe('0 calls unanswered, 0 claims\n');
});
