/** Resolves the `stateFile` option to an absolute path. */

import { existsSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ConfigError } from '../api/errors.ts';
import { printable } from '../api/printable.ts';
import { describeValue } from '../api/words.ts';
import { throwInvalidOption } from './checks.ts';
import { homeFor } from './directory-path.ts';

export function stateFileOf(path: unknown): string | null {
  if (path === undefined) return null;
  if (typeof path !== 'string' || path === '') {
    return throwInvalidOption('stateFile', 'a file path', describeValue(path));
  }
  // Resolve the path now, because the program may change its working directory.
  const literal = resolve(path);
  if (!path.startsWith('~')) return literal;
  const isInHome = (process.platform === 'win32' ? /^~[\\/]/ : /^~\//).test(path);
  const expanded = isInHome ? join(homeFor('stateFile', path), path.slice(2)) : null;
  // Releases up to 0.7.2 wrote to a directory named `~`. Tokens could decrease without that file.
  if (!exists(literal)) {
    const received = `${describeValue(path)}. Only ~/ is expanded`;
    return expanded ?? throwInvalidOption('stateFile', 'a full path or start with ~/', received);
  }
  if (expanded === null || !exists(expanded)) return literal;
  // A link named `~` can make both paths lead to the same file.
  if (realpathSync(literal) === realpathSync(expanded)) return expanded;
  const message =
    `Cannot create peer: stateFile is ${describeValue(path)}, and both ${printable(expanded)} ` +
    `and ${printable(literal)} exist. Fencing tokens could decrease if this peer used the ` +
    'older file. Keep the file that this peer wrote last at the first path, and remove the ' +
    'file at the second path';
  throw new ConfigError(message, { field: 'stateFile' });
}

function exists(path: string): boolean {
  try {
    return existsSync(path);
  } catch {
    // Node's permission model denies access, so this peer cannot have written the file.
    return false;
  }
}
