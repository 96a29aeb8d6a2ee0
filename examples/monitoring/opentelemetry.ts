/**
 * Creates an OpenTelemetry span for each lock request, and a separate trace for each run of a
 * schedule or worker. Copy this file into your project, and set it up once:
 *
 *     const contextManager = new AsyncLocalStorageContextManager();
 *     context.setGlobalContextManager(contextManager.enable()); // or pass it to NodeSDK
 *     traceLocks(trace.getTracer('lockmesh'));
 *     traceRuns(trace.getTracer('lockmesh'), contextManager);
 *
 * The context manager makes the spans inside a job, such as its queries, children of the run. It
 * needs the `attach` method, which @opentelemetry/context-async-hooks has since 2.12.
 *
 * lockmesh publishes each request on `tracingChannel('lockmesh:acquire')`. The span ends when the
 * lock is granted or the request fails. A request that is canceled by `peer.close()` does not get
 * the `ERROR` status.
 *
 * If your lock names contain personal data, edit your copy so that it records neither the names nor
 * the error. Errors are recorded as they were thrown, without redaction.
 */

import { channel, tracingChannel } from 'node:diagnostics_channel';
import {
  ROOT_CONTEXT,
  type Span,
  SpanStatusCode,
  TraceFlags,
  type Tracer,
  trace,
} from '@opentelemetry/api';
import type { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import type { AcquireTrace, Lock, RunTrace } from 'lockmesh';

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

/** A job's requests for its own lock must not keep extending the trace that registered the job. */
function hasParentEnded(): boolean {
  const parent = trace.getActiveSpan();
  if (parent === undefined || parent.isRecording()) return false;
  const { isRemote, traceFlags } = parent.spanContext();
  return !isRemote && (traceFlags & TraceFlags.SAMPLED) !== 0;
}

/** Traces all lock requests in this thread. Returns a function that stops tracing. */
export function traceLocks(tracer: Tracer): () => void {
  const spans = new WeakMap<Call, Span>();

  function onStarted(message: unknown): void {
    const call = message as Call;
    const attributes = {
      'lockmesh.peer': call.peer,
      'lockmesh.names': [...call.names],
      'lockmesh.mode': call.mode,
    };
    spans.set(call, tracer.startSpan('lockmesh.acquire', { attributes, root: hasParentEnded() }));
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

type Run = RunTrace & { error?: unknown };

const runs = tracingChannel<Run, Run>('lockmesh:run');

/** Returns why a run failed, or `undefined` if it succeeded or was stopped. */
function failureOf({ error, signal: { reason } }: Run): unknown {
  const isStopped = isStop(reason) || (reason?.name === 'AbortError' && !('cause' in reason));
  // A worker that has lost its lock may return without an error.
  return isStopped ? undefined : (error ?? reason);
}

/** Traces all schedules and workers in this thread. Returns a function that stops tracing. */
export function traceRuns(
  tracer: Tracer,
  contextManager: AsyncLocalStorageContextManager,
): () => void {
  const spans = new WeakMap<Run, Span>();
  const scopes = new WeakMap<Run, { dispose(): void }>();

  function onStarted(message: unknown): void {
    const run = message as Run;
    const attributes = {
      'lockmesh.peer': run.peer,
      'lockmesh.job': run.name,
      'lockmesh.due': run.due?.toISOString(),
      'lockmesh.attempt': run.attempt,
    };
    const span = tracer.startSpan(`lockmesh.${run.kind}`, { attributes }, ROOT_CONTEXT);
    spans.set(run, span);
    scopes.set(run, contextManager.attach(trace.setSpan(ROOT_CONTEXT, span)));
  }

  /** The work has returned its promise, whose continuations keep the run's context. */
  function onReturned(message: unknown): void {
    scopes.get(message as Run)?.dispose();
  }

  function onSettled(message: unknown): void {
    const run = message as Run;
    const span = spans.get(run);
    if (span === undefined) return;
    const failure = failureOf(run);
    if (failure !== undefined) span.setStatus({ code: SpanStatusCode.ERROR });
    if (failure instanceof Error) span.recordException(failure);
    span.end();
  }

  runs.start.subscribe(onStarted);
  runs.end.subscribe(onReturned);
  runs.asyncEnd.subscribe(onSettled);
  return () => {
    runs.start.unsubscribe(onStarted);
    runs.end.unsubscribe(onReturned);
    runs.asyncEnd.unsubscribe(onSettled);
  };
}
