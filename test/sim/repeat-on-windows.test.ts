/** A replay token that stays in the shell would make later runs skip their seeds, and pass. */

import { expect, vi } from 'vitest';
import { simTest } from '../../src/sim/vitest.ts';

vi.mock('../../src/sim/run/run-sim.ts', () => ({
  runSeeds(_: unknown, scenario: (repeat: string) => void, describe: (token: string) => string) {
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
    const repeat = describe('TOKEN');
    platform.mockRestore();
    return scenario(repeat);
  },
}));

simTest('a replay unsets its variable', {}, async (repeat) => {
  const file = 'test/sim/repeat-on-windows.test.ts';
  const run = (path: string) => `npx vitest run ${path} -t "a.replay.unsets.its.variable"`;
  const [inCmd, inPowerShell] = [run(`"${file}"`), run(`'${file}'`)];
  expect(String(repeat).split('\n  ').slice(1)).toEqual([
    `cmd: set "LOCKMESH_SIM_REPLAY=TOKEN" & ${inCmd} & set "LOCKMESH_SIM_REPLAY="`,
    `PowerShell: $env:LOCKMESH_SIM_REPLAY='TOKEN'; ${inPowerShell}; $env:LOCKMESH_SIM_REPLAY=$null`,
  ]);
});
