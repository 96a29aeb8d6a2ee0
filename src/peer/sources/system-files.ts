/** Reads for a diagnosis. A missing or forbidden file gives no error. */

import { readFileSync, realpathSync } from 'node:fs';

export function realPathOf(path: string): string {
  try {
    // A stat of a socket by the application can mislead the other variant.
    return realpathSync.native(path);
  } catch {
    return path;
  }
}

export function readProc(file: string): string {
  try {
    return readFileSync(`/proc/${file}`, 'utf8');
  } catch {
    return ''; // another system, or a sandbox
  }
}
