/** `simTest`, with the checks for individual protocol rules enabled. */

import { type DeclareSimTest, simTest as declareTest } from '../../../src/sim/vitest.ts';
import { withRules } from './with-rules.ts';

export const simTest: DeclareSimTest = (name, options, scenario) => {
  declareTest(name, withRules(options), scenario);
};
