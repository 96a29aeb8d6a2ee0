// Without a client for Prometheus, lockmesh/metrics loads, and says what to install.
import assert from 'node:assert/strict';
import { createPeer } from 'lockmesh';
import { registerMetrics } from 'lockmesh/metrics';

const peer = await createPeer();
assert.throws(() => registerMetrics(peer, {}), /prom-client nor @prometheus-io\/client.*Install/);
await peer.close();
