/**
 * Counts the pending timers of each simulated peer. It wraps the prototype, because a host creates
 * a process and starts its peer in one call.
 */

import { Process } from '../../../src/sim/world/process.ts';

const timersOfProcess = new WeakMap<Process, Set<symbol>>();

/** Returns the number of pending timers of a running process's peer. */
export function timerCountOf(process: Process): number {
  return timersOfProcess.get(process)?.size ?? 0;
}

const { setTimer } = Process.prototype;
Process.prototype.setTimer = function (ms, callback) {
  const pending = timersOfProcess.getOrInsertComputed(this, () => new Set());
  const id = Symbol();
  pending.add(id);
  const timer = setTimer.call(this, ms, () => {
    pending.delete(id);
    callback();
  });
  return {
    cancel: () => {
      pending.delete(id);
      timer.cancel();
    },
  };
};
