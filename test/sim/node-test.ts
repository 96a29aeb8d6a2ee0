/**
 * Simulations under Node's built-in test runner. sim-vitest.slow.test.ts runs this file.
 */

import assert from 'node:assert/strict';
import dgram from 'node:dgram';
import { test } from 'node:test';
import type { SimReport } from '../../src/sim/index.ts';
import { runSim } from '../support/rule-checks/with-rules.ts';

/** The nodes take turns with a lock, and await every kind of simulated promise. */
function run(): Promise<SimReport> {
  return runSim({ seeds: 2 }, async (sim) => {
    const turns = sim.nodes.map((node) => {
      return node.run(async ({ peer, sleep, request }) => {
        const lock = await peer.acquire('x');
        await Promise.all([sleep(5), request(() => sim.sleep(1))]);
        await lock.release();
        return sim.now;
      });
    });
    const times = await Promise.all(turns);
    assert.equal(new Set(times).size, 3);
  });
}

test('a simulation is deterministic under node:test', async () => {
  assert.deepEqual(await run(), await run());
});

test('real connections are blocked under node:test', async () => {
  await assert.rejects(
    runSim({}, () => {
      dgram.createSocket('udp4');
    }),
    /Cannot call dgram\.createSocket in a simulation: .+node-test/,
  );
});
