/** Publishes on diagnostics tracing channels, which cost nothing without a subscriber. */

import { type TracingChannel, tracingChannel } from 'node:diagnostics_channel';
import type { RunTrace } from '../api/events.ts';

const running = tracingChannel<RunTrace, RunTrace>('lockmesh:run');

/** Calls the work of a schedule or a worker, and publishes `tracing:lockmesh:run:*`. */
export function traceRun<T>(trace: RunTrace, work: () => T): T | Promise<T> {
  return isTraced(running) ? running.tracePromise(async () => work(), trace) : work();
}

/** Returns whether any of the channels has a subscriber. */
export function isTraced<T extends object>(channels: TracingChannel<T, T>): boolean {
  const { start, end, asyncStart, asyncEnd, error } = channels;
  return (
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers
  );
}
