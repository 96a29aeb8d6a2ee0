/** The OpenTelemetry example works with the real SDK. */

import { context, propagation, SpanStatusCode, trace } from '@opentelemetry/api';
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-node';
import { expect, onTestFinished, test } from 'vitest';
import { traceLocks } from '../../../examples/monitoring/opentelemetry.ts';
import { errorOf, untilAborted } from '../../support/waiting.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';

function startTracing() {
  const exporter = new InMemorySpanExporter();
  const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
  provider.register();
  const tracer = trace.getTracer('billing');
  const stop = traceLocks(tracer);
  onTestFinished(async () => {
    stop();
    await provider.shutdown();
    for (const api of [context, propagation, trace]) api.disable();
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
  const candidate = errorOf(b.elect('leader').run(untilAborted));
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
