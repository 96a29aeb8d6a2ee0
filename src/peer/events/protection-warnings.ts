/**
 * Builds the warnings about protections that need a directory. A disk fault never stops
 * a lock, so only these warnings show that a protection is off.
 */

import type { PeerWarning } from '../api/events.ts';
import { messageOf } from '../api/thrown-values.ts';

const diskFix = 'Check the disk and the permissions of the directory.';

export function tokenFloorWarning(directory: string, cause: unknown): PeerWarning {
  const message =
    `Cannot keep the latest fencing token in ${directory}: ${messageOf(cause)}. Locks still ` +
    `work, but if the clock is set back, tokens could fall after a full shutdown. ${diskFix}`;
  return { type: 'token-floor', message, cause };
}

export function unlistedLocksWarning(directory: string, cause: unknown): PeerWarning {
  const message =
    `Cannot list the locks in use in ${directory}: ${messageOf(cause)}. Locks still work, but if ` +
    `this process crashes, they could move while its last requests are running. ${diskFix}`;
  return { type: 'locks-in-use', message, cause };
}

export function unreadableListsWarning(directory: string, cause: unknown): PeerWarning {
  const message =
    `Cannot read which locks other processes had in use in ${directory}: ${messageOf(cause)}. ` +
    "Locks still work, but a crashed process's locks could move while its last requests are " +
    `running. ${diskFix}`;
  return { type: 'locks-in-use', message, cause };
}

export function livenessFileWarning(directory: string, cause: unknown): PeerWarning {
  const message =
    `Cannot lock this peer's liveness file in ${directory}: ${messageOf(cause)}. Locks still ` +
    'work, but other peers could mistake a pause of several minutes for an exit, and cause split ' +
    'brain. Use a writable directory on a local disk that supports file locks.';
  return { type: 'exit-detection', message, cause };
}

export function unmarkedSocketWarning(directory: string, cause: unknown): PeerWarning {
  const message =
    `Cannot change or delete this peer's socket file in ${directory}: ${messageOf(cause)}. Other ` +
    'peers will conclude that this process has exited, so the lock of a callback that is still ' +
    `running could move before its lease expires. ${diskFix}`;
  return { type: 'exit-detection', message, cause };
}

export function shutdownNoteWarning(directory: string, cause: unknown): PeerWarning {
  const message =
    `Cannot read or save the shutdown note in ${directory}: ${messageOf(cause)}. Jobs still run, ` +
    'but a run that is due during a full restart could be skipped instead of starting late. ' +
    diskFix;
  return { type: 'shutdown-note', message, cause };
}
