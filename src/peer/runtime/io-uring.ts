/** Detects io_uring, with which the kernel may finish a file operation after the process exits. */

import { readdirSync, readFileSync } from 'node:fs';

/**
 * Returns whether file operations may use io_uring. Some Node builds use it even without
 * `UV_USE_IO_URING`, so this also looks for its kernel thread. libuv's ring for files has such a
 * thread, but its ring for sockets does not.
 */
export function mayUseIoUring(): boolean {
  if (process.platform !== 'linux') return false;
  try {
    // Check the environment first, because a new ring's thread may not be named yet.
    if (Number.parseInt(process.env.UV_USE_IO_URING ?? '', 10)) return true;
    return readdirSync('/proc/self/task').some((thread) =>
      readFileSync(`/proc/self/task/${thread}/comm`, 'utf8').startsWith('iou-'),
    );
  } catch {
    return true;
  }
}
