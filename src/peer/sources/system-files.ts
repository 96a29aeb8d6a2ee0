/** File system reads for diagnostics, which never throw if a file is missing or unreadable. */

import { readFileSync, realpathSync } from 'node:fs';
import { ignoreErrors } from '../runtime/ignore-errors.ts';

export function realPathOf(path: string): string {
  // The non-native version can be wrong after the application has called stat on a socket.
  return ignoreErrors(() => realpathSync.native(path)) ?? path;
}

/** Returns `''` on a system other than Linux, or in a sandbox. */
export function readProc(file: string): string {
  return ignoreErrors(() => readFileSync(`/proc/${file}`, 'utf8')) ?? '';
}
