/**
 * Servers that are installed on the machine: where they are, and how one is started so that it ends
 * with us.
 */

import { spawn } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Children } from '../children.ts';

/** The path of a program; `null` where it is not installed. */
export function programAt(name: string): string | null {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/usr/local/sbin'];
  return folders.map((folder) => join(folder, name)).find(isExecutable) ?? null;
}

/** Returns the process id. With `setpriv`, the program ends even if the benchmark is killed. */
export function startProgram(path: string, args: readonly string[], children: Children): number {
  const setpriv = programAt('setpriv');
  const allArgs = setpriv === null ? args : ['--pdeathsig=KILL', path, ...args];
  const child = spawn(setpriv ?? path, allArgs, { stdio: 'ignore', cwd: children.folder });
  children.add(child);
  return child.pid ?? 0;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
