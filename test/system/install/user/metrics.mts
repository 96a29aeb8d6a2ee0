/** The metrics in a registry of the user. The check puts in the name of each client. */

import assert from 'node:assert/strict';
import { createPeer } from 'lockmesh';
import { registerMetrics } from 'lockmesh/metrics';
import { Counter, Gauge, Histogram, register } from 'prom-client';

const peer = await createPeer({ id: 'a' });
registerMetrics(peer, register);
await peer.acquire('invoice:42');
const text = await register.metrics();
for (const [name, type, suffix] of [
  ['lockmesh_grants_total', Counter, ''],
  ['lockmesh_locks_held', Gauge, ''],
  ['lockmesh_acquire_duration_seconds', Histogram, '_count'],
] as const) {
  assert.ok(
    register.getSingleMetric(name) instanceof type,
    `${name} comes from a different package`,
  );
  assert.ok(text.includes(`\n${name}${suffix}{mesh="lockmesh",peer="a"} 1\n`), text);
}
await peer.close();
