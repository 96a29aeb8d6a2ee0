/** Faults that a swarm rarely draws take effect, and then end. */

import { expect, test } from 'vitest';
import { swarm } from '../../../src/sim/index.ts';
import { guestSwarm } from '../../support/guest-swarm.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

test('a strobe fault moves a wall clock back and forth, and then restores it', async () => {
  const nodes = [{ id: 'a', disk: true }];
  const faults = swarm({ kinds: ['strobe'], for: 1_000 });
  await runSim({ nodes, faults, peer: { lease: 1_000 } }, async (sim) => {
    const { clock } = sim.node('a');
    const offset = () => Math.round((clock.wall - clock.monotonic) / 10);
    const offsets = [offset()];
    while (sim.now < 10_000) {
      await sim.sleep(20);
      if (offset() !== offsets.at(-1)) offsets.push(offset());
    }
    expect(offsets.filter((each) => each === offsets[0]).length).toBeGreaterThan(2);
    expect(offsets.at(-1)).toBe(offsets[0]);
  });
});

test('a guest with different options is refused by all voters', async () => {
  const faults = guestSwarm({ kinds: [], for: 500 });
  const options = { faults, seeds: 6, peer: { lease: 1_000 } };
  const { effects } = await runSim(options, (sim) => sim.sleep(5_000));
  expect(effects['peers refused for their options']).toBeGreaterThan(0);
});
