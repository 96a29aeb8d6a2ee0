/** `simTest` with all checks. It is not in with-rules.ts, which must also load without vitest. */

import { type DeclareSimTest, simTest as declareTest } from '../../../src/sim/vitest.ts';
import { withRules } from './with-rules.ts';

export const simTest: DeclareSimTest = (name, options, scenario) => {
  declareTest(name, withRules(options), scenario);
};
