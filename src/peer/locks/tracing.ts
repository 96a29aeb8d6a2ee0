/**
 * Publishes claims on `node:diagnostics_channel`, as `tracing:lockmesh:acquire:start` and so on.
 * Costs nothing while the channel has no subscriber.
 */

import { tracingChannel } from 'node:diagnostics_channel';
import type { AcquireTrace } from '../api/events.ts';
import { type ClaimRequest, modeOfAll, namesAskedBy } from './lock-request.ts';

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

export function traceAcquire<T>(
  peer: string,
  request: ClaimRequest,
  acquire: () => Promise<T>,
): Promise<T> {
  const mode = request.semaphore === undefined ? modeOfAll(request.resources) : 'exclusive';
  const trace = { peer, names: namesAskedBy(request), mode };
  return acquiring.tracePromise(acquire, trace);
}
