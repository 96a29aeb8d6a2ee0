/** The simulator produces the same results on Linux, macOS and Windows. */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

test('a replay token from Linux replays a run in single-host mode', async () => {
  const options = {
    discovery: { source: 'folder' },
    nodes: 1,
    replay: 'sim1-v4-06a7675e-1',
  } as const;
  await expect(runSim(options, () => {})).resolves.toBeDefined();
});

test('a hang is reported with its location in the scenario, not in the library', async () => {
  const run = runSim({ nodes: 1, seeds: 1, timeout: 1_000 }, (sim) => sim.sleep(100_000));
  await expect(run).rejects.toThrow(/started at .*systems\.test\.ts:\d+/);
});
