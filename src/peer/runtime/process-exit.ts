/** Notifies a process's peers when it exits, and reports whether its work may outlast it. */

import { readdirSync, readFileSync } from 'node:fs';
import { listsActiveResources } from './other-runtimes.ts';

export interface Exit {
  /** Whether work may continue after the process's sockets and files have been closed. */
  readonly leavesWork: boolean;
}

/**
 * Resource types for file operations. Such an operation outlasts the `exit` listeners. However, it
 * runs on a thread, and the kernel closes a process's sockets and files only after its last thread
 * has exited (rule 13.16).
 */
const fileOperation = /^(FSReq|FileHandle)/;

/**
 * Resource types for child processes, which outlast this process, and for worker threads, which may
 * have children that this thread cannot see.
 */
const childOrThread = /^(ProcessWrap|MessagePort)/;

/** Marks lockmesh's exit listeners, because a process may load several copies of this module. */
const mark = Symbol.for('lockmesh.exit');

const callbacks = new Set<(exit: Exit) => void>();

function onExit(): void {
  const mayRun = (work: RegExp): boolean =>
    !listsActiveResources || process.getActiveResourcesInfo().some((kind) => work.test(kind));
  const leavesWork = mayRun(childOrThread) || (mayRun(fileOperation) && mayUseIoUring());
  for (const callback of callbacks) callback({ leavesWork });
}
Object.assign(onExit, { [mark]: true });

/** Moves `onExit` behind a new exit listener, because that listener may still work under a lock. */
function stayLast(event: string | symbol, listener: object): void {
  if (event !== 'exit' || mark in listener) return;
  void Promise.resolve().then(() => {
    if (callbacks.size > 0) process.off('exit', onExit).on('exit', onExit);
  });
}

function listenToProcess(how: 'on' | 'off'): void {
  process[how]('exit', onExit);
  process[how]('newListener', stayLast);
}

/**
 * Registers an exit callback, and returns a function that removes it. All peers share one process
 * listener, because Node warns about more than ten.
 */
export function atExit(callback: (exit: Exit) => void): () => void {
  if (callbacks.size === 0) listenToProcess('on');
  callbacks.add(callback);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0) listenToProcess('off');
  };
}

/**
 * Returns whether file operations may use io_uring. Some Node builds use it even without
 * `UV_USE_IO_URING`, so this also looks for its kernel thread. libuv's ring for files has such a
 * thread, but its ring for sockets does not.
 */
function mayUseIoUring(): boolean {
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
