/**
 * Makes an OpenTelemetry span for each wait for a lock, as a child of the caller's span. Copy this
 * file, and call `traceLocks(trace.getTracer('lockmesh'))` once, after the start of your SDK.
 *
 * lockmesh publishes each call on `tracingChannel('lockmesh:acquire')`. The span ends at the grant
 * or the failure. A call that `peer.close()` ends does not get the status `ERROR`.
 *
 * If your lock names contain personal data, remove the names and the error from your copy.
 */

import { channel } from 'node:diagnostics_channel';
import { type Span, SpanStatusCode, type Tracer } from '@opentelemetry/api';
import type { AcquireTrace, Lock } from 'lockmesh';

/** Node adds the result or the error of a call to its message. */
type Call = AcquireTrace & { result?: Lock | null; error?: unknown };

const started = channel('tracing:lockmesh:acquire:start');
const settled = channel('tracing:lockmesh:acquire:asyncEnd');

/** `peer.close()` ends the wait of each candidate. After a fault, this error has a `cause`. */
function isStop(error: unknown): boolean {
  return error instanceof Error && error.name === 'PeerClosedError' && error.cause === undefined;
}

/** Traces all peers of this thread. Returns a function that stops the tracing. */
export function traceLocks(tracer: Tracer): () => void {
  const spans = new WeakMap<Call, Span>();

  function onStarted(message: unknown): void {
    const call = message as Call;
    const attributes = {
      'lockmesh.peer': call.peer,
      'lockmesh.names': [...call.names],
      'lockmesh.mode': call.mode,
    };
    spans.set(call, tracer.startSpan('lockmesh.acquire', { attributes }));
  }

  function onSettled(message: unknown): void {
    const call = message as Call;
    const span = spans.get(call);
    if (span === undefined) return;
    span.setAttribute('lockmesh.granted', Boolean(call.result));
    if (call.result) span.setAttribute('lockmesh.token', call.result.token);
    if ('error' in call && !isStop(call.error)) span.setStatus({ code: SpanStatusCode.ERROR });
    if (call.error instanceof Error) span.recordException(call.error);
    span.end();
  }

  started.subscribe(onStarted);
  settled.subscribe(onSettled);
  return () => {
    started.unsubscribe(onStarted);
    settled.unsubscribe(onSettled);
  };
}
