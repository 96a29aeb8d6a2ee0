/** With io_uring, the kernel runs file operations, and may finish one after the process ends. */

import { readdirSync, readFileSync } from 'node:fs';

/**
 * Some builds of Node use it without the variable. libuv's ring for files has a thread in the
 * kernel, and its ring for sockets has none.
 */
export function mayUseIoUring(): boolean {
  if (process.platform !== 'linux') return false;
  try {
    // The thread of a new ring may not have its name yet.
    if (Number.parseInt(process.env.UV_USE_IO_URING ?? '', 10)) return true;
    return readdirSync('/proc/self/task').some((thread) =>
      readFileSync(`/proc/self/task/${thread}/comm`, 'utf8').startsWith('iou-'),
    );
  } catch {
    return true;
  }
}
