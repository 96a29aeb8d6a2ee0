/** Singletons that are called by each instance's own timer, or by one trigger (rule 15.4). */

import { describe, expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const faults = ['no fault', 'jitter', 'close starts', 'restarts', 'pauses', 'a stop'] as const;

describe.each([
  [2, 1_000],
  [5, 1_000],
  [5, 10_000],
  [2, 15_000],
  [5, 60_000],
  [2, 3_600_000],
])('%i instances with an interval of %i ms', (nodes, intervalMs) => {
  test.each(faults)('run the job once per interval with %s', async (fault) => {
    // A longer lease saves heartbeats. `remember` keeps its usual default.
    const peer = { lease: Math.max(10_000, intervalMs / 4) };
    const options = { nodes, peer, seeds: [1], shrink: false, timeout: 100 * 3_600_000 };
    await runSim(options, async (sim) => {
      const starts: number[] = [];
      const jitterMs = fault === 'jitter' ? Math.min(intervalMs / 20, 5_000) : 0;
      const spreadMs = fault === 'close starts' ? 20 : intervalMs;
      for (const node of sim.nodes) {
        void node.run(async ({ peer, sleep }) => {
          await peer.ready();
          await sleep(Math.random() * spreadMs);
          const work = () => starts.push(sim.now);
          const job = peer.singleton('job', work, { per: 'fire', remember: 10_000 });
          for (let call = 0; ; call++) {
            // The first two calls identify a timer, and have a tenth of the tolerance.
            await sleep(intervalMs + (Math.random() * jitterMs) / (call < 2 ? 10 : 1));
            job().catch(() => {});
          }
        });
      }
      await sim.sleep(15_000 + 3 * intervalMs);
      const from = sim.now;
      for (const [at, node] of sim.nodes.entries()) {
        if (fault === 'restarts') await node.stop().then(() => node.restart());
        if (fault === 'pauses') node.pause(0.9 * intervalMs);
        // Two voters need each other for a quorum.
        if (fault === 'a stop' && at < (nodes - 1) >> 1) await node.stop();
        await sim.sleep((8 / nodes + Math.random()) * intervalMs);
      }
      const intervals = (sim.now - from) / (intervalMs + jitterMs / 2);
      const count = starts.filter((at) => at >= from).length;
      // A change of the winner can delay a run by up to one interval.
      const changes = faults.indexOf(fault) < faults.indexOf('restarts') ? 0 : nodes;
      expect(count).toBeLessThan(intervals + 1.5);
      expect(count).toBeGreaterThan(intervals - 1.5 - changes);
    });
  });
});

describe.each([2, 3, 5])('a trigger that reaches %i instances in turn', (nodes) => {
  test.each([0, 3_000, 15_000])('always runs, with delays of up to %i ms', async (delayMs) => {
    const seeds = [1, 2, 3, 4, 5, 6, 7, 8];
    const options = { nodes, peer: { lease: 120_000 }, seeds, shrink: false, timeout: 7_200_000 };
    await runSim(options, async (sim) => {
      const firstAt = sim.now + 1_000 + Math.random() * 60_000;
      let runs = 0;
      for (const node of sim.nodes) {
        void node.run(async ({ peer, sleep }) => {
          const job = peer.singleton('job', () => runs++, { per: 'fire', remember: 10_000 });
          for (let turn = node.index; turn < 30; turn += nodes) {
            await sleep(firstAt + turn * 60_000 + Math.random() * delayMs - sim.now);
            await job();
          }
        });
      }
      await sim.sleep(32 * 60_000);
      expect(runs).toBe(30);
    });
  });
});
