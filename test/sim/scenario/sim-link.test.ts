/** A rule that drops messages can be stopped. */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

test('a drop rule drops no more messages after stop()', async () => {
  await runSim({ peer: { lease: 1_000 } }, async (sim) => {
    const drop = sim.link('a', 'b').drop();
    await sim.sleep(2_000);
    const { count } = drop;
    expect(count).toBeGreaterThan(0);
    drop.stop();
    await sim.sleep(5_000);
    expect(drop.count).toBe(count);
    expect(sim.node('b').peer.status().voters[0]).toMatchObject({ id: 'a', state: 'voting' });
  });
});
