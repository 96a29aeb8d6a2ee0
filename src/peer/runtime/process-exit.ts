/**
 * Tells the peers of a process that it exits in order. An uncaught exception is a crash instead:
 * work may have stopped at any point, so its locks expire with their lease.
 */

import { nodeTimers } from './node-timers.ts';

const callbacks = new Set<() => void>();
let isCrashing = false;

function onUncaught(): void {
  isCrashing = true;
  // This runs only if a handler of the application has let the process go on.
  nodeTimers.setImmediate(() => {
    isCrashing = false;
  });
}

function onExit(): void {
  if (!isCrashing) for (const callback of callbacks) callback();
}

/** All peers share one listener, because Node warns of the eleventh. @returns stops listening */
export function atExit(callback: () => void): () => void {
  if (callbacks.size === 0) process.on('exit', onExit).on('uncaughtExceptionMonitor', onUncaught);
  callbacks.add(callback);
  return () => {
    if (!callbacks.delete(callback) || callbacks.size > 0) return;
    process.off('exit', onExit).off('uncaughtExceptionMonitor', onUncaught);
  };
}
