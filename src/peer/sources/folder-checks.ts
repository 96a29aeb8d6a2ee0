/** Decides whether a folder can hold the socket files of a mesh (rule 13.13). */

import { mkdirSync, readdirSync, readFileSync, realpathSync, statfsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { printable } from '../api/printable.ts';
import { messageOf } from '../api/words.ts';
import { describeDenial } from '../runtime/permission-model.ts';

/** Node 20 cuts a longer path of a socket without an error. */
const pathBytesMax = 100;

/**
 * By the type that Linux reports. A socket file of another machine refuses, so each machine would
 * found its own mesh. FUSE may be local, but its type does not show that.
 */
const networkFileSystems: ReadonlyMap<number, string> = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xfe534d42, 'SMB'],
  [0xff534d42, 'CIFS'],
  [0x00c36400, 'Ceph'],
  [0x5346414f, 'AFS'],
  [0x6b414653, 'AFS'],
  [0x01021997, '9P'],
  [0x0bd00bd0, 'Lustre'],
  [0x47504653, 'GPFS'],
  [0x01161970, 'GFS2'],
  [0x7461636f, 'OCFS2'],
  [0x65735546, 'FUSE'],
]);

/** The message begins in lower case, and ends with the cure. */
export class FolderError extends Error {
  constructor(folder: string, fault: string, cause?: unknown) {
    super(`the folder ${printable(folder)} ${fault}`, cause === undefined ? {} : { cause });
  }
}

/** @throws {FolderError} if no process could reach a socket file with such a name there */
export function checkPath(folder: string, name: string): void {
  if (process.platform === 'win32') {
    const fault =
      'cannot hold socket files, because Node has none on Windows. Set discover to a function ' +
      "that lists one port for each process, as in ['127.0.0.1:7401', '127.0.0.1:7402'].";
    throw new FolderError(folder, fault);
  }
  const bytes = Buffer.byteLength(folder);
  const bytesMax = pathBytesMax - `/${name}`.length;
  if (bytes <= bytesMax) return;
  const fault = `has a path of ${bytes} bytes, and socket files allow ${bytesMax}.`;
  throw new FolderError(folder, `${fault} Choose a shorter path.`);
}

/** Creates a missing folder. The mode of an existing folder stays. @throws if it is unfit */
export function prepareFolder(folder: string): void {
  makeFolder(folder, folder);
  checkNotDeleted(folder);
  const fault = faultOf(folder);
  if (fault !== null) throw new FolderError(folder, fault);
}

/** A container keeps the mount of a folder that was deleted outside. @throws if so */
export function checkNotDeleted(folder: string): void {
  if (statSync(folder, { bigint: true, throwIfNoEntry: false })?.nlink !== 0n) return;
  const fault = 'was deleted while it was mounted here. Restart this container or service.';
  throw new FolderError(folder, fault);
}

/** Node's recursive `mkdirSync` never returns below /proc, where each new folder gives ENOENT. */
function makeFolder(path: string, folder: string): void {
  const exists = (): boolean =>
    statSync(path, { bigint: true, throwIfNoEntry: false })?.isDirectory() === true;
  if (exists()) return;
  try {
    makeFolder(dirname(path), folder);
  } catch (error) {
    // Node's permission model may hide a folder above that exists.
    if (codeOf(error) !== 'ERR_ACCESS_DENIED') throw error;
  }
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    // Another peer may have been first.
    if (exists()) return;
    if (codeOf(error) !== 'ENOENT') throw error;
    throw new FolderError(folder, 'cannot be created there. Choose another folder.', error);
  }
}

export function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined;
}

const ownerCure =
  'Run all instances and commands as the user of the service. If a peer of another user made the ' +
  'folder, as under sudo, and has ended, chown or remove it. Or choose a new folder.';

/** Whether the folder has the sticky bit, or files of other programs. */
function isShared(folder: string, mode: number): boolean {
  try {
    return (mode & 0o1000) !== 0 || readdirSync(folder).some((it) => !/\.(sock|temp)$/.test(it));
  } catch {
    return false; // a peer of another user makes its folder unreadable
  }
}

function faultOf(folder: string): string | null {
  const stats = statSync(folder, { bigint: true });
  const mode = Number(stats.mode);
  const uid = Number(stats.uid);
  const user = process.geteuid?.();
  // Other programs may need the owner and the mode, as those of /tmp and /run.
  const cure = (own: string): string =>
    isShared(folder, mode) ? 'Choose a new folder for lockmesh alone, such as one inside it.' : own;
  if (uid !== user) {
    return `belongs to user ${uid}, and this process runs as user ${user}. ${cure(ownerCure)}`;
  }
  if ((mode & 0o722) !== 0o700) {
    const what = mode & 0o022 ? 'can be written by other users' : 'is read-only or unreadable';
    const chmod = 'Run chmod 700 on it if only lockmesh uses it, or choose a new folder.';
    return `${what} (mode ${(mode & 0o777).toString(8)}). ${cure(chmod)}`;
  }
  // The type is signed on some machines.
  const type = process.platform === 'linux' ? statfsSync(folder).type >>> 0 : 0;
  const system = networkFileSystems.get(type);
  if (system === undefined) return null;
  return (
    `is on a network file system (${system}), but socket files work on one machine only. Choose ` +
    'a local folder, for example in /run or /dev/shm. For several machines, use a DNS name.'
  );
}

/** Explains an error of the file system. */
export function folderErrorOf(folder: string, error: unknown): FolderError {
  if (error instanceof FolderError) return error;
  const denial = describeDenial(error, 'write', `${printable(folder)}/*`);
  if (denial) return new FolderError(folder, `cannot be used: ${denial}.`, error);
  return new FolderError(folder, explain(codeOf(error), printable(messageOf(error))), error);
}

function explain(code: unknown, message: string): string {
  switch (code) {
    case 'EEXIST':
    case 'ENOTDIR':
      return 'is a file, or is below a file. Choose the path of a folder.';
    case 'ENOENT':
      return 'does not exist. Check the path, and that an instance runs.';
    case 'EROFS':
      return 'is on a read-only file system. Choose a writable folder, or mount a tmpfs there.';
    case 'EACCES':
    case 'EPERM':
      return (
        `is not accessible to user ${process.geteuid?.()} (${message}). Run as its owner, create ` +
        'it for this user, or choose another folder. If a peer under sudo made a folder above ' +
        'it, chown that folder.'
      );
    default:
      return `cannot be used (${message}). Check the disk, or choose another folder.`;
  }
}

// One path may stand for several folders, each of which would get its own mesh. Only Linux shows
// this, in /proc.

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
    // A stat of a socket by the application can mislead the other variant.
    return realpathSync.native(path);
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
  if (!isInPrivateTmp(realPathOf(folder), readProc('self/mountinfo'))) return undefined;
  return (
    `The folder ${printable(folder)} is private to this service, as with PrivateTmp or ` +
    'DynamicUser of systemd. Instances in other units form their own mesh, and can hold the same ' +
    'locks. Choose a folder that all instances share, for example in /run or /var/lib.'
  );
}

export function isInPrivateTmp(path: string, mountinfo: string): boolean {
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
