/**
 * Creates an OpenTelemetry span for each lock request, as a child of the caller's span. Copy this
 * file into your project and call `traceLocks(trace.getTracer('lockmesh'))` once, after starting
 * the OpenTelemetry SDK.
 *
 * lockmesh publishes each request on `tracingChannel('lockmesh:acquire')`. The span ends when the
 * lock is granted or the request fails. A request that is canceled by `peer.close()` does not get
 * the `ERROR` status.
 *
 * If your lock names contain personal data, edit your copy so that it records neither the names nor
 * the error.
 */

import { channel } from 'node:diagnostics_channel';
import { type Span, SpanStatusCode, type Tracer } from '@opentelemetry/api';
import type { AcquireTrace, Lock } from 'lockmesh';

/** Node adds the call's result or error to the channel message. */
type Call = AcquireTrace & { result?: Lock | null; error?: unknown };

const started = channel('tracing:lockmesh:acquire:start');
const settled = channel('tracing:lockmesh:acquire:asyncEnd');

/**
 * Returns whether the error comes from a normal `peer.close()`, which cancels the wait of every
 * election candidate. If a fatal error closed the peer instead, the error has a `cause`.
 */
function isStop(error: unknown): boolean {
  return error instanceof Error && error.name === 'PeerClosedError' && error.cause === undefined;
}

/** Traces all peers in this thread. Returns a function that stops tracing. */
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
