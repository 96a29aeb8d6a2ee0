/** File system reads for diagnostics, which never throw if a file is missing or unreadable. */

import { readFileSync, realpathSync } from 'node:fs';

export function realPathOf(path: string): string {
  try {
    // The non-native version can be wrong after the application has called stat on a socket.
    return realpathSync.native(path);
  } catch {
    return path;
  }
}

export function readProc(file: string): string {
  try {
    return readFileSync(`/proc/${file}`, 'utf8');
  } catch {
    return ''; // not Linux, or in a sandbox
  }
}
