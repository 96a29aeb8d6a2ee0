// Beside optional peers that are too old, locks work, and each use of them says what to update.
import assert from 'node:assert/strict';
import { createPeer } from 'lockmesh';
import { registerMetrics } from 'lockmesh/metrics';
import { lockCommands } from 'lockmesh/sim/fast-check';
import { register } from 'prom-client';

assert.throws(
  () => lockCommands(),
  /requires fast-check 3 or newer, but you have 2\.25\.0\. Update/,
);
const peer = await createPeer();
assert.throws(() => registerMetrics(peer, register), /older than 13\.2\. Update prom-client/);
assert.deepEqual(register.getMetricsAsArray(), []);
assert.equal((await peer.acquire('invoice:42')).held, true);
await peer.close();
