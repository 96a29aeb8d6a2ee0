/**
 * Emulates the macOS kernel in this Linux process, as far as single-host mode depends on it: a full
 * backlog refuses connections, `open` can lock a file, and there is no /proc. The file locks are
 * real, and use flock(1).
 */

import { spawnSync } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import type { Socket } from 'node:net';

export type MacOs = 'macOS' | 'macOS without file locks';

const sharedLock = 0x10;
const exclusiveLock = 0x20;

export function imitate(system: MacOs): void {
  Object.defineProperty(process, 'platform', { value: 'darwin' });
  subscribe('net.client.socket', (message) => {
    (message as { socket: Socket }).socket.prependListener(
      'error',
      (error: NodeJS.ErrnoException) => {
        if (error.code === 'EAGAIN') error.code = 'ECONNREFUSED';
      },
    );
  });
  const { openSync, readFileSync } = fs;
  Reflect.set(fs, 'readFileSync', (path: string, options: never) => {
    return readFileSync(path === '/proc/net/unix' ? '/missing' : path, options);
  });
  fs.openSync = (path, flags, mode) => {
    const lock = Number(flags) & (sharedLock | exclusiveLock);
    const file = openSync(path, lock === 0 ? flags : Number(flags) - lock, mode);
    if (lock === 0 || system !== 'macOS') return file;
    // The lock belongs to the open file, so it outlasts the child.
    const args = ['--nonblock', lock === sharedLock ? '--shared' : '--exclusive', '0'];
    if (spawnSync('flock', args, { stdio: [file] }).status === 0) return file;
    fs.closeSync(file);
    throw Object.assign(new Error('The file is locked'), { code: 'EAGAIN' });
  };
  syncBuiltinESMExports();
}
