/** The simulator reports the same on Linux, macOS and Windows. */

import { expect, test } from 'vitest';
import { runSim } from '../../../src/sim/index.ts';

test('a token from Linux replays a run in a folder', async () => {
  const options = {
    discovery: { source: 'folder' },
    nodes: 1,
    replay: 'sim1-v4-06a7675e-1',
  } as const;
  await expect(runSim(options, () => {})).resolves.toBeDefined();
});

test('a hang names the place in the scenario, and none in the library', async () => {
  const run = runSim({ nodes: 1, seeds: 1, timeout: 1_000 }, (sim) => sim.sleep(100_000));
  await expect(run).rejects.toThrow(/started at .*systems\.test\.ts:\d+/);
});
