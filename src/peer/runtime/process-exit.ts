/**
 * Tells the peers of a process that it exits, and whether all its work has ended by then. Only then
 * may they release their locks.
 */

import { nodeTimers } from './node-timers.ts';
import { listsWork } from './other-runtimes.ts';

export interface Exit {
  /** Whether an uncaught exception ends the process. */
  readonly isCrashing: boolean;
  /** Whether no listener of the application runs after this one. */
  readonly isLast: boolean;
  /** Whether no file operation, child process or thread runs. */
  readonly isQuiet: boolean;
}

/** File operations, child processes and threads outlast the listeners of `exit`. */
const outlasting = /^(FSReq|FileHandle|ProcessWrap|MessagePort)/;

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
  const isQuiet =
    listsWork && !process.getActiveResourcesInfo().some((kind) => outlasting.test(kind));
  for (const callback of callbacks) callback({ isCrashing, isLast, isQuiet });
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
