/** All cases for Windows, by name. */

import { badInput } from './bad-input.ts';
import { ends, type MachineCases } from './ends.ts';
import { inUse } from './in-use.ts';
import { programs } from './programs.ts';
import { savedRuns } from './saved-runs.ts';
import { survivors } from './survivors.ts';

export const cases: MachineCases = {
  ...badInput,
  ...ends,
  ...inUse,
  ...survivors,
  ...savedRuns,
  ...programs,
};
