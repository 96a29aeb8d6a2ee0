/**
 * Publishes claims on `node:diagnostics_channel`, as `tracing:lockmesh:acquire:start` and so on.
 * Costs nothing while the channel has no subscriber.
 */

import { tracingChannel } from 'node:diagnostics_channel';

/** The message of `tracing:lockmesh:acquire`; the same object at each step of a call. */
export interface AcquireTrace {
  /** The id of the peer that makes the claim. */
  readonly peer: string;
  /** The requested names. */
  readonly names: readonly string[];
  /** The mode. For several names: `exclusive` if any of them is. */
  readonly mode: 'exclusive' | 'shared';
}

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
