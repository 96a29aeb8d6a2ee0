/** The listeners under the path of a folder, as Linux shows them in /proc (rule 13.13). */

import { readdirSync, readlinkSync } from 'node:fs';
import { printable } from '../api/printable.ts';
import { readProc, realPathOf } from './system-files.ts';

/** A line of /proc/net/unix with the flag of a listener. It ends with the path at `bind`. */
const listenerLine = /^\S+ \S+ \S+ 00010000 \S+ \S+ +(\d+) (\/.*)\/([\da-f]{10}\.temp)$/gm;

/** The first name of a socket file begins with so many digits of its final name. */
const stemLength = 8;

/** The search for a process blocks the event loop, so it ends after so many open files. */
const descriptorsMax = 20_000;

/**
 * The name at `bind`. Peers of all releases look for ten digits. The last two tell a peer's new
 * listener from its old one: a founder must not take both for a peer that is just starting.
 */
export function firstNameOf(name: string, serial: number): string {
  return `${name.slice(0, stemLength)}${(serial % 256).toString(16).padStart(2, '0')}.temp`;
}

/** The first names of the socket files of all peers with this path, in this network namespace. */
export function listenersUnder(folder: string): readonly string[] {
  return readListeners(folder).map(({ name }) => name);
}

function readListeners(folder: string): readonly { inode: string; name: string }[] {
  const listeners = [...readProc('net/unix').matchAll(listenerLine)].map(
    ([, inode = '', path = '', name = '']) => ({ inode, path, name }),
  );
  // Two paths can name one folder, as /run and /var/run do.
  const paths = [...new Set(listeners.map(({ path }) => path))];
  const same = paths.filter((path) => realPathOf(path) === realPathOf(folder));
  return listeners.filter(({ path }) => same.includes(path));
}

/** Asks the kernel, because a pid that a peer wrote down may be that of another container. */
export function findPid(folder: string, name: string): number | undefined {
  const listener = readListeners(folder).find((it) =>
    it.name.startsWith(name.slice(0, stemLength)),
  );
  // The /proc of another namespace has other pids.
  if (listener === undefined || targetOf('/proc/self') !== String(process.pid)) return undefined;
  let left = descriptorsMax;
  for (const pid of numbersIn('/proc').reverse()) {
    for (const descriptor of numbersIn(`/proc/${pid}/fd`)) {
      if (targetOf(`/proc/${pid}/fd/${descriptor}`) === `socket:[${listener.inode}]`) return pid;
      if (--left === 0) return undefined;
    }
  }
  return undefined;
}

function numbersIn(folder: string): number[] {
  try {
    return readdirSync(folder)
      .map(Number)
      .filter(Number.isInteger)
      .sort((one, other) => one - other);
  } catch {
    return []; // the process has ended, or belongs to another user
  }
}

function targetOf(link: string): string | undefined {
  try {
    return readlinkSync(link);
  } catch {
    return undefined;
  }
}

export function describeHiddenListener(folder: string): string {
  return (
    `a peer is listening on a socket under ${printable(folder)}, but its socket file is not in ` +
    'that directory. That peer may still be granting locks. If the directory was deleted, find ' +
    "that peer's process with ss -xlp. Resume the process if it is paused, or terminate it. If " +
    'each instance has a private directory (for example, with PrivateTmp), switch to a ' +
    'directory that they all share'
  );
}
