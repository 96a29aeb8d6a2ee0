// A program of ES modules. What a part of it requires is the same lockmesh.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { createPeer, LockTimeoutError } from 'lockmesh';
import { runSim } from 'lockmesh/sim';

const required = createRequire(import.meta.url)('lockmesh');
assert.equal(required.LockTimeoutError, LockTimeoutError);

const peer = await createPeer({ mesh: process.env.MESH_NAME });
const lock = await peer.acquire('invoice:42', { timeout: 5_000 });
assert.equal(lock.held, true);
await assert.rejects(peer.acquire('invoice:42', { timeout: 0 }), LockTimeoutError);
await lock.release();
await peer.close();

await runSim({ nodes: 1 }, async (sim) => {
  const { peer } = sim.node('a');
  const simulated = await peer.acquire('invoice:42');
  await assert.rejects(peer.acquire('invoice:42', { timeout: 5 }), LockTimeoutError);
  await simulated.release();
});
