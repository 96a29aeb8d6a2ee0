/**
 * Publishes claims on `node:diagnostics_channel`, as `tracing:lockmesh:acquire:start` and so on.
 * Costs nothing while the channel has no subscriber.
 */

import { tracingChannel } from 'node:diagnostics_channel';
import type { AcquireTrace } from '../api/events.ts';

const acquiring = tracingChannel<AcquireTrace, AcquireTrace>('lockmesh:acquire');

/** Whether the channel has a subscriber. */
export function isTraced(): boolean {
  const { start, end, asyncStart, asyncEnd, error } = acquiring;
  return (
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers
  );
}

/** Runs `acquire` under a trace. */
export function traceAcquire<T>(trace: AcquireTrace, acquire: () => Promise<T>): Promise<T> {
  return acquiring.tracePromise(acquire, trace);
}
