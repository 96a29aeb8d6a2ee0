/** A temporary directory that is removed when its test finishes. */

import { mkdtempSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { isWindows } from './systems.ts';

/** Uses /tmp, because socket paths must be short, and the default on macOS is long. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(isWindows ? tmpdir() : '/tmp', 'lockmesh-'));
  const options = { recursive: true, force: true };
  // A peer's last flush can outlast `close()`, and Windows cannot remove a directory with an open
  // file. Synchronous retries would block the event loop, so the file would never be closed.
  if (isWindows) onTestFinished(() => rm(folder, { ...options, maxRetries: 20 }));
  else onTestFinished(() => rmSync(folder, options));
  return folder;
}
