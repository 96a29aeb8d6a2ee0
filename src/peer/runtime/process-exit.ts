/**
 * Tells the peers of a process that it exits, and whether all its work has ended by then. Only then
 * may they release their locks.
 */

import { mayUseIoUring } from './io-uring.ts';
import { nodeTimers } from './node-timers.ts';
import { listsWork } from './other-runtimes.ts';

export interface Exit {
  /** Whether an uncaught exception ends the process. */
  readonly isCrashing: boolean;
  /** Whether no listener of the application runs after this one. */
  readonly isLast: boolean;
  /** Whether no file operation, child process or thread runs. */
  readonly isQuiet: boolean;
  /** Whether work may go on after the sockets and files of the process have closed. */
  readonly leavesWork: boolean;
}

/**
 * It outlasts the listeners of `exit`. But it runs in a thread, and the kernel closes the sockets
 * and files of a process only after its last thread (rule 13.16).
 */
const fileOperation = /^(FSReq|FileHandle)/;

/** A child outlasts the process. A worker thread may have children that this thread cannot see. */
const childOrThread = /^(ProcessWrap|MessagePort)/;

/** Marks the listener, because a process may have several copies of this module. */
const mark = Symbol.for('lockmesh.exit');

const callbacks = new Set<(exit: Exit) => void>();
let isCrashing = false;

function onUncaught(): void {
  isCrashing = true;
  // This runs only if a handler of the application has let the process go on.
  nodeTimers.setImmediate(() => {
    isCrashing = false;
  });
}

function onExit(): void {
  // The package signal-exit replaces this function, and runs its handlers after all listeners.
  const isNative = String(Reflect.get(process, 'reallyExit')).includes('[native code]');
  const isLast = isNative && mark in (process.listeners('exit').at(-1) ?? {});
  const mayRun = (work: RegExp): boolean =>
    !listsWork || process.getActiveResourcesInfo().some((kind) => work.test(kind));
  const leavesWork = mayRun(childOrThread) || (mayRun(fileOperation) && mayUseIoUring());
  const isQuiet = !leavesWork && !mayRun(fileOperation);
  for (const callback of callbacks) callback({ isCrashing, isLast, isQuiet, leavesWork });
}
Object.assign(onExit, { [mark]: true });

/** A listener of the application may still work under a lock, so it must run first. */
function stayLast(event: string | symbol, listener: object): void {
  if (event !== 'exit' || mark in listener) return;
  void Promise.resolve().then(() => {
    if (callbacks.size > 0) process.off('exit', onExit).on('exit', onExit);
  });
}

function listenToProcess(how: 'on' | 'off'): void {
  process[how]('exit', onExit);
  process[how]('newListener', stayLast);
  process[how]('uncaughtExceptionMonitor', onUncaught);
}

/** All peers share one listener, because Node warns of the eleventh. @returns stops listening */
export function atExit(callback: (exit: Exit) => void): () => void {
  if (callbacks.size === 0) listenToProcess('on');
  callbacks.add(callback);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0) listenToProcess('off');
  };
}
