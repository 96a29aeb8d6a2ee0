/**
 * Detects a discovery directory inside one release of an application. Capistrano and similar tools
 * put each release in a new directory, and point a link named `current` to the latest.
 */

import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { printable } from '../api/printable.ts';
import { realPathOf } from './system-files.ts';

export function releaseDirectoryWarning(directory: string): string | undefined {
  for (let path = realPathOf(directory); path !== dirname(path); path = dirname(path)) {
    if (!isRelease(path)) continue;
    return (
      `The discovery directory ${printable(directory)} is inside the release ${printable(path)}. ` +
      'Each release will form its own mesh, so two instances could hold the same lock during a ' +
      'deploy. Stop all instances, and choose a directory outside the releases, such as ' +
      '~/.billing-locks.'
    );
  }
  return undefined;
}

function isRelease(path: string): boolean {
  const parent = dirname(path);
  return [parent, dirname(parent)].some((root) => {
    try {
      const link = join(root, 'current');
      if (!lstatSync(link, { bigint: true, throwIfNoEntry: false })?.isSymbolicLink()) return false;
      const current = realpathSync(link);
      if (dirname(current) !== parent || !isVersioned(current) || !isVersioned(path)) return false;
      // A new release may start before the link points to it.
      return current === path || existsSync(join(path, 'package.json'));
    } catch {
      // The link is broken, or this process may not read it.
      return false;
    }
  });
}

/** `pm2 deploy` also has the link, but it points to `source`, which is updated in place. */
function isVersioned(path: string): boolean {
  return /\d/.test(basename(path)) || basename(dirname(path)) === 'releases';
}
