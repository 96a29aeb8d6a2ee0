/** A restart ends the faults of the old process. */

import { expect, test } from 'vitest';
import { runSim } from '../../src/sim/index.ts';

test.each(['suspend', 'crash'] as const)(
  'after %s and a crash, a node is healthy',
  async (fault) => {
    const report = await runSim({}, async (sim) => {
      const node = sim.node('a');
      node[fault]();
      node.crash();
      await node.restart();
      await node.run(({ sleep }) => sleep(30_000));
      await node.peer.acquire('x');
    });
    expect(report).toMatchObject({ grants: 1, grantsUnderFault: 0 });
  },
);
