/** Every survivor carries over its locks, on Linux and on an emulated macOS (rule 13.17). */

import { expect, test } from 'vitest';
import { killHolders } from '../../support/machine/killed-holders.ts';
import { Machine } from '../../support/machine/machine.ts';

test.runIf(process.platform === 'linux').each(['Linux', 'macOS'] as const)(
  'on %s, two surviving holders keep their locks after two voters are killed',
  async (system) => {
    await using machine = new Machine();
    if (system === 'macOS') machine.system = system;
    expect((await killHolders(machine, ['voter 1', 'voter 2'])).lost).toEqual([]);
  },
);
