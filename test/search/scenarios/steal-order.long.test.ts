/** A stealing claim stays ahead of later claims from the same peer (rules 5.2, 8.8). */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

test('a later claim does not overtake a stealing claim that waits for an older one', async () => {
  // Different voters decide on x and y, so the votes for y come first in some seeds.
  const peer = { allowSteal: true, replicas: 3 };
  await runSim({ nodes: 7, peer, network: 'world', seeds: 5 }, async (sim) => {
    const a = sim.node('a').peer;
    const order: string[] = [];
    const take = async (caller: string, names: string[], steal = false): Promise<void> => {
      await using _lock = await a.acquire(names, { steal });
      order.push(caller);
    };
    await Promise.all([
      take('older', ['x']),
      take('steals', ['x', 'y'], true),
      take('later', ['y']),
    ]);
    expect(order).toEqual(['older', 'steals', 'later']);
  });
});
