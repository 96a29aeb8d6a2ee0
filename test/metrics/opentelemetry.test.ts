/** The example for OpenTelemetry works with the real SDK. */

import { context, propagation, SpanStatusCode, trace } from '@opentelemetry/api';
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-node';
import { expect, onTestFinished, test } from 'vitest';
import { traceLocks } from '../../examples/monitoring/opentelemetry.ts';
import { meshOfThree } from '../harness/world.ts';

test('each call is a child of the span of its caller, and says how it ended', async () => {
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
