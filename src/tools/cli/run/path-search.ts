/** Distinguishes a missing command from one that cannot be executed. */

import { statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/**
 * Whether `command` is a bare name that matches no file in `path`. The error from `spawn` does not
 * show this: `execvp` reports EACCES for a missing command if any directory in PATH is unreadable.
 */
export function isMissingFromPath(command: string, path: string | undefined): boolean {
  if (path === undefined || command.includes('/')) return false;
  return !path.split(delimiter).some((directory) => isFile(join(directory, command)));
}

function isFile(path: string): boolean {
  try {
    return statSync(path, { bigint: true }).isFile();
  } catch {
    return false;
  }
}
