/** Resolves a `discover` directory to a path that is independent of the working directory. */

import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { messageOf } from '../api/thrown-values.ts';
import { describeValue } from '../api/words.ts';
import { throwInvalidOption } from './checks.ts';

/** Returns whether `text` looks like a directory path on any operating system. */
export function isDirectoryPath(text: string): boolean {
  return /^(~|[a-z]:)?[\\/]/i.test(text);
}

/**
 * Returns the absolute path. Rejects mistakes that would select a different directory than
 * intended, and so cause split brain.
 */
export function directoryPathOf(text: string): string {
  if (process.platform !== 'win32' && !/^~?\//.test(text)) {
    const wanted = 'a POSIX path that starts with / or ~/ (such as ~/.billing-locks)';
    throwInvalidOption('discover', wanted, `the Windows path ${describeValue(text)}`);
  }
  const path = text.replace(/^~/, () => homeFor('discover', text));
  if (!isFullyQualified(path)) {
    const wanted = 'a path that starts with a drive letter or ~/ (such as ~/.billing-locks)';
    throwInvalidOption(
      'discover',
      wanted,
      `${describeValue(text)}. On Windows, this path is resolved against the current drive, so ` +
        'processes started from different drives would form separate meshes',
    );
  }
  const slashed = process.platform === 'win32' ? path.replaceAll('\\', '/') : path;
  const [stray] =
    /[\p{Cc}\u200b\u200e\u200f\u202a-\u202e\u2060\ufeff]|\s(?=\/|#\s|$)/u.exec(slashed) ?? [];
  if (stray === undefined) return resolve(path);
  const wanted = 'a path without stray characters';
  const fix =
    `The first stray character is ${describeValue(stray)}. Check for invisible characters, a ` +
    'trailing comment, or a space after a directory name. If the path comes from an env file, ' +
    'save that file with LF line endings';
  return throwInvalidOption('discover', wanted, `${describeValue(path)}. ${fix}`);
}

/**
 * Returns whether `path` is fully qualified. Node's `isAbsolute` also accepts `/tmp` on Windows,
 * where it depends on the current drive.
 */
function isFullyQualified(path: string): boolean {
  if (process.platform !== 'win32') return path.startsWith('/');
  return /^([a-z]:[\\/]|[\\/]{2}[^\\/]+[\\/]+[^\\/])/i.test(path);
}

/** Returns the home directory, for the `~` in the value `text` of the option `field`. */
export function homeFor(field: string, text: string): string {
  let found: string;
  try {
    const home = homedir();
    if (isFullyQualified(home)) return home;
    found = describeValue(home);
  } catch (error) {
    found = `unknown (${messageOf(error)})`;
  }
  const variable = process.platform === 'win32' ? 'USERPROFILE' : 'HOME';
  const fix =
    `Cannot expand ~ because the home directory is ${found}. To fix this, either set ` +
    `${variable} to an absolute path or replace ~ with the full path`;
  return throwInvalidOption(field, 'an absolute path', `${describeValue(text)}. ${fix}`);
}
