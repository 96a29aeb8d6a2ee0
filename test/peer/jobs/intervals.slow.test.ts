/** Singletons that every instance calls from its own interval timer (rule 15.4). */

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
          for (;;) {
            await sleep(intervalMs + Math.random() * jitterMs);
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
