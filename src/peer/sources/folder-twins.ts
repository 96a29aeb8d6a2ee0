/**
 * Notices that one path stands for several folders, each of which would get its own mesh (rule
 * 13.13). Only Linux shows this, in /proc.
 */

import { readFileSync, realpathSync } from 'node:fs';
import { printable } from '../api/printable.ts';

/** A line of /proc/net/unix with the flag of a listener. It ends with the path at `bind`. */
const listenerLine = /^\S+ \S+ \S+ 00010000 \S+ \S+ +\d+ (\/.*)\/([\da-f]{10}\.temp)$/gm;

/** The first names of the socket files of all peers with this path, in this network namespace. */
export function listenersUnder(folder: string): readonly string[] {
  const lines = [...readProc('net/unix').matchAll(listenerLine)];
  // Two paths can name one folder, as /run and /var/run do.
  const paths = [...new Set(lines.map(([, path = '']) => path))];
  const same = paths.filter((path) => realPathOf(path) === realPathOf(folder));
  return lines.flatMap(([, path = '', name = '']) => (same.includes(path) ? name : []));
}

function realPathOf(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

export function describeHiddenListener(folder: string): string {
  return (
    `a peer listens under the path ${printable(folder)}, but has no file in this folder. It may ` +
    'still grant locks. If the folder was deleted, resume or end that process: ss -xlp names it. ' +
    'If each instance has a private folder, as with PrivateTmp, choose one that all share'
  );
}

/** A warning if the folder is in a private /tmp. The workers of one service may still share it. */
export function doubtAbout(folder: string): string | undefined {
  if (!isPrivate(realPathOf(folder), readProc('self/mountinfo'))) return undefined;
  return (
    `The folder ${printable(folder)} is private to this service, as with PrivateTmp or ` +
    'DynamicUser of systemd. Instances in other units form their own mesh, and can hold the same ' +
    'locks. Choose a folder that all instances share, for example in /run or /var/lib.'
  );
}

export function isPrivate(path: string, mountinfo: string): boolean {
  const mounts = mountinfo.split('\n').flatMap((line) => {
    const [, , , root = '', point] = line.split(' ');
    if (point !== '/' && !`${path}/`.startsWith(`${point}/`)) return [];
    const [isInherited, isTmpfs] = [line.includes(' master:'), line.includes(' - tmpfs ')];
    return { root, point: point ?? '', isInherited, isTmpfs };
  });
  // The deepest mount has the folder. Of two at one point, the later one covers the other.
  const own = mounts.sort((one, other) => one.point.length - other.point.length).at(-1);
  if (own === undefined || !['/tmp', '/var/tmp'].includes(own.point)) return false;
  if (/\/(systemd-private-|snap-private-tmp|tmp-inst)/.test(own.root)) return true;
  // PrivateTmp=disconnected mounts a new tmpfs, while the other mounts come from the machine.
  return own.isTmpfs && !own.isInherited && mounts[0]?.isInherited === true;
}

function readProc(file: string): string {
  try {
    return readFileSync(`/proc/${file}`, 'utf8');
  } catch {
    return ''; // another system, or a sandbox
  }
}
