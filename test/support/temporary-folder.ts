/** A temporary directory that is removed when its test finishes. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { isWindows } from './systems.ts';

/** Uses /tmp, because socket paths must be short, and the default on macOS is long. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(isWindows ? tmpdir() : '/tmp', 'lockmesh-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
