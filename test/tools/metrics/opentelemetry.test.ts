/** The OpenTelemetry example works with the real SDK. */

import { context, SpanStatusCode, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import {
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import { expect, onTestFinished, test } from 'vitest';
import { traceLocks, traceRuns } from '../../../examples/monitoring/opentelemetry.ts';
import { errorOf, untilAborted } from '../../support/waiting.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';

function startTracing() {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const contextManager = new AsyncLocalStorageContextManager();
  context.setGlobalContextManager(contextManager.enable());
  trace.setGlobalTracerProvider(provider);
  const tracer = trace.getTracer('billing');
  const stop = traceLocks(tracer);
  onTestFinished(traceRuns(tracer, contextManager));
  onTestFinished(async () => {
    stop();
    await provider.shutdown();
    for (const api of [context, trace]) api.disable();
  });
  return { exporter, provider, stop, tracer };
}

test('each call has a child span under the span of its caller, with its outcome', async () => {
  const { exporter, provider, stop, tracer } = startTracing();
  const { world, a, b } = await meshOfThree();
  const parents: string[] = [];
  const inRequest = <T>(call: () => T): T =>
    tracer.startActiveSpan('request', (span) => {
      parents.push(span.spanContext().spanId);
      return call();
    });

  const { token } = await world.run(inRequest(() => a.acquire('x')));
  const busy = inRequest(() => b.tryAcquire('x'));
  const late = inRequest(() => b.acquire('x', { timeout: 100 }));
  await world.run(Promise.allSettled([busy, late]), 200);
  stop();
  await world.run(a.acquire('not traced'));
  await provider.forceFlush();

  const spans = exporter.getFinishedSpans();
  expect(spans.map((span) => span.parentSpanContext?.spanId)).toEqual(parents);
  expect(spans).toMatchObject([
    { attributes: { 'lockmesh.names': ['x'], 'lockmesh.peer': 'a', 'lockmesh.token': token } },
    { attributes: { 'lockmesh.granted': false }, status: { code: SpanStatusCode.UNSET } },
    {
      events: [{ attributes: { 'exception.type': 'ERR_LOCK_TIMEOUT' } }],
      status: { code: SpanStatusCode.ERROR },
    },
  ]);
});

test('a span has the error status after a fatal error, but not after close()', async () => {
  const { exporter, provider } = startTracing();
  const { world, a, b } = await meshOfThree();
  await world.run(a.acquire('leader'));
  const candidate = errorOf(b.elect('leader').run(({ signal }) => untilAborted(signal)));
  await world.advance(100);
  await world.run(Promise.all([b.close(), candidate]));

  const onStep = (_core: unknown, { input }: { input: { type: string } }): void => {
    if (input.type === 'acquire') throw new Error('a bug');
  };
  const { peer } = await onePeer({}, { watcher: { onStep } });
  for (const name of ['at the fault', 'after the fault']) await errorOf(peer.acquire(name));
  await provider.forceFlush();
  const { ERROR, UNSET } = SpanStatusCode;
  expect(exporter.getFinishedSpans().slice(1)).toMatchObject([
    { events: [{ attributes: { 'exception.type': 'ERR_PEER_CLOSED' } }], status: { code: UNSET } },
    { status: { code: ERROR } },
    { events: [{ attributes: { 'exception.type': 'ERR_PEER_CLOSED' } }], status: { code: ERROR } },
  ]);
});

test('each scheduled run is its own trace, which contains the spans of its work', async () => {
  const { exporter, tracer } = startTracing();
  const { peer, world } = await onePeer();
  const ends = [() => {}, () => Promise.reject(new Error('down')), () => new Promise(() => {})];
  const work = async ({ signal }) => {
    await null;
    tracer.startSpan('query').end();
    await (ends.shift() ?? untilAborted)(signal);
  };
  tracer.startActiveSpan('startup', (span) => {
    peer.schedule('sync', 10_000, work, { maxHold: 5_000 });
    span.end();
  });
  await world.advance(41_000);
  await world.run(peer.close({ drain: 0 }));

  const spans = exporter.getFinishedSpans();
  const traceOf = (root) =>
    spans
      .filter((it) => it.spanContext().traceId === root.spanContext().traceId)
      .map((it) => it.name);
  const runs = spans.filter(({ name }) => name === 'lockmesh.schedule');
  const { ERROR, UNSET } = SpanStatusCode;
  expect(runs.map(({ status }) => status.code)).toEqual([UNSET, ERROR, ERROR, UNSET]);
  expect(runs.map(traceOf)).toEqual(Array(4).fill(['query', 'lockmesh.schedule']));
  expect(traceOf(spans[0])).toEqual(['startup']);
});

test.each(['stop', 'close'])("a worker's error is an error span, but %s() is not", async (how) => {
  const { exporter } = startTracing();
  const { peer, world } = await onePeer();
  let starts = 0;
  const work = async ({ signal }) => {
    if (++starts > 1) await untilAborted(signal);
    throw new Error('the request failed');
  };
  const worker = peer.singleton('poller', work, { per: 'always' });
  await world.advance(1_000);
  await world.run(how === 'stop' ? worker.stop() : peer.close());
  const runs = exporter.getFinishedSpans().filter(({ name }) => name === 'lockmesh.worker');
  expect(runs.map(({ status }) => status.code)).toEqual([
    SpanStatusCode.ERROR,
    SpanStatusCode.UNSET,
  ]);
});
