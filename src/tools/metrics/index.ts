/**
 * Prometheus metrics for prom-client or @prometheus-io/client. See docs/api/metrics.md for a list.
 *
 * @module lockmesh/metrics
 */

import type { Registry } from 'prom-client';
import type { Peer } from '../../peer/api/peer.ts';
import { describeValue } from '../../peer/api/words.ts';
import { peerParts } from '../../peer/peer-parts.ts';
import { nodeTimers } from '../../peer/runtime/node-timers.ts';
import type { Runtime } from '../../peer/runtime/runtime.ts';
import { type Client, clientFor } from './client.ts';
import { type MeasuredPeer, registerGauges } from './gauges.ts';
import { createInstruments, type Instruments } from './instruments.ts';
import { jobsReader } from './jobs-reader.ts';
import { LockMeter } from './lock-meter.ts';

/** A `Registry` from prom-client or its successor, `@prometheus-io/client`. */
export interface MetricsRegistry {
  /** Returns the metric with this name. */
  getSingleMetric(name: string): object | undefined;
  /** Registers a metric that was created with the same package as the registry. */
  registerMetric(metric: never): void;
}

interface Registered {
  readonly instruments: Instruments;
  /** Registered peers, keyed by peer ID and mesh name. */
  readonly peers: Map<string, MeasuredPeer>;
}

/**
 * State of each registry. The key is its grants counter rather than the registry itself, because
 * the application may clear the registry.
 */
const registered = new WeakMap<object, Registered>();

const sampleEveryMs = 100;

/**
 * Registers a peer's metrics with your registry. Call it immediately after `createPeer`, because
 * lock requests made earlier are not measured. A peer collects no metrics unless you call this
 * function. Several peers can share a registry.
 *
 * Requires `prom-client` 13.2 or later, or its successor `@prometheus-io/client`. If both are
 * installed, lockmesh uses the one that created your registry.
 *
 * @throws `TypeError` if an argument is invalid, if the peer is closed or already registered, or if
 * the registry has another open peer with the same `mesh` and `id`
 * @throws `AggregateError` if neither package is installed
 * @example
 * ```ts
 * import { registerMetrics } from 'lockmesh/metrics';
 * import { Registry } from 'prom-client';
 *
 * const registry = new Registry();
 * registerMetrics(peer, registry);
 * const text = await registry.metrics(); // serve this at /metrics
 * console.log(text.includes('lockmesh_grants_total')); // => true
 * ```
 */
export function registerMetrics(peer: Peer, registry: MetricsRegistry): void {
  const context = peerParts.get(peer);
  if (context === undefined) {
    throwInvalid(
      `the peer must be the result of await createPeer(), received ${describeValue(peer)}`,
    );
  }
  const client = clientFor(registry);
  if (!isRegistry(registry)) {
    const wanted = 'a Registry from prom-client or @prometheus-io/client';
    throwInvalid(`the registry must be ${wanted}, received ${describeValue(registry)}`);
  }
  // package.json accepts any client version, so that a version conflict never blocks an install.
  // Check the version here instead: `Histogram.zero` is the newest API that lockmesh uses.
  if (!('zero' in client.Histogram.prototype)) {
    throwInvalid('the installed prom-client is older than 13.2. Update prom-client');
  }
  const { emitter, lifecycle, mesh, runtime } = context;
  if (lifecycle.state !== 'open') throwInvalid(`peer ${peer.id} is closed`);
  if (runtime.meter)
    throwInvalid(`peer ${peer.id} is already registered. Register each peer only once`);
  const { instruments, peers } = registeredIn(registry, client);
  const key = `${peer.id} in mesh ${mesh.options.name}`;
  if (peers.has(key) && peers.get(key)?.peer.status().state !== 'closed') {
    throwInvalid(`the registry already contains peer ${key}. Give each peer a unique ID`);
  }
  if (context.options.discovery !== null) removeReplaced(peers, mesh.options.name);
  const meter = new LockMeter(context, instruments);
  const { labels } = meter;
  runtime.meter = meter;
  const { options, workers } = context;
  const source = options.discovery?.source;
  peers.set(key, { peer, lifecycle, mesh, source, meter, workers, jobs: jobsReader(context) });
  emitter.add('lost', (_lock, { reason }) => instruments.losses.inc({ ...labels, reason }));
  const stop = sampleEventLoop(runtime, (ms) => instruments.eventLoop.observe(labels, ms / 1_000));
  emitter.add('close', stop);
}

/**
 * Removes the series of closed peers in this mesh. With `discover`, a replacement peer has a
 * different ID, so it never reuses them.
 */
function removeReplaced(peers: Registered['peers'], meshName: string): void {
  for (const [key, { lifecycle, mesh, meter }] of peers) {
    if (lifecycle.state !== 'closed' || mesh.options.name !== meshName) continue;
    meter.removeSeries();
    peers.delete(key);
  }
}

function isRegistry(registry: MetricsRegistry | undefined): registry is Registry {
  return typeof registry?.getSingleMetric === 'function';
}

function registeredIn(registry: Registry, client: Client): Registered {
  const grants = registry.getSingleMetric('lockmesh_grants_total');
  const known = grants && registered.get(grants);
  if (known !== undefined) return known;
  const added = { instruments: createInstruments(registry, client), peers: new Map() };
  registerGauges(registry, client, added.peers);
  registered.set(added.instruments.grants, added);
  return added;
}

/**
 * Samples the event loop delay, and returns a function that stops the sampling. The timer does not
 * keep the process alive.
 */
function sampleEventLoop(runtime: Runtime, observe: (ms: number) => void): () => void {
  let ranAt = runtime.monotonic();
  const timer = nodeTimers
    .setInterval(() => {
      const now = runtime.monotonic();
      observe(Math.max(0, now - ranAt - sampleEveryMs));
      ranAt = now;
    }, sampleEveryMs)
    .unref();
  return () => nodeTimers.clearInterval(timer);
}

function throwInvalid(why: string): never {
  throw new TypeError(`Cannot register metrics: ${why}`);
}
