/** Resolves a `discover` directory to a path that is independent of the working directory. */

import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { describeValue, messageOf } from '../api/words.ts';
import { refuseOption } from './checks.ts';

/** Returns whether `text` looks like a directory path on any operating system. */
export function isFolderPath(text: string): boolean {
  return /^(~|[a-z]:)?[\\/]/i.test(text);
}

/**
 * Returns the absolute path. Rejects mistakes that would select a different directory than
 * intended, and so cause split brain.
 */
export function folderOf(text: string): string {
  if (process.platform !== 'win32' && !/^~?\//.test(text)) {
    const wanted = 'a POSIX path that starts with / or ~/ (such as ~/.billing-locks)';
    refuseOption('discover', wanted, `the Windows path ${describeValue(text)}`);
  }
  const path = text.replace(/^~/, () => homeFor(text));
  if (!isFull(path)) {
    const wanted = 'a path that starts with a drive letter or ~/ (such as ~/.billing-locks)';
    refuseOption(
      'discover',
      wanted,
      `${describeValue(text)}. On Windows, this path is resolved against the current drive, so ` +
        'processes started from different drives would form separate meshes',
    );
  }
  const slashed = process.platform === 'win32' ? path.replaceAll('\\', '/') : path;
  const [slip] =
    /[\p{Cc}\u200b\u200e\u200f\u202a-\u202e\u2060\ufeff]|\s(?=\/|#\s|$)/u.exec(slashed) ?? [];
  if (slip === undefined) return resolve(path);
  const wanted = 'a path without stray characters';
  const cure =
    `The first stray character is ${describeValue(slip)}. Check for invisible characters, a ` +
    'trailing comment, or a space after a directory name. If the path comes from an env file, ' +
    'save that file with LF line endings';
  return refuseOption('discover', wanted, `${describeValue(path)}. ${cure}`);
}

/**
 * Returns whether `path` is fully qualified. Node's `isAbsolute` also accepts `/tmp` on Windows,
 * where it depends on the current drive.
 */
function isFull(path: string): boolean {
  if (process.platform !== 'win32') return path.startsWith('/');
  return /^([a-z]:[\\/]|[\\/]{2}[^\\/]+[\\/]+[^\\/])/i.test(path);
}

function homeFor(text: string): string {
  let found: string;
  try {
    const home = homedir();
    if (isFull(home)) return home;
    found = describeValue(home);
  } catch (error) {
    found = `unknown (${messageOf(error)})`;
  }
  const variable = process.platform === 'win32' ? 'USERPROFILE' : 'HOME';
  const cure =
    `Cannot expand ~ because the home directory is ${found}. To fix this, either set ` +
    `${variable} to an absolute path or replace ~ with the full path`;
  return refuseOption('discover', 'an absolute path', `${describeValue(text)}. ${cure}`);
}
