/**
 * The package's simulator checks only `exclusion` and `tokens`. A test that uses it directly still
 * passes, but silently loses the other checks. It must import `runSim` and `checkTrace` from
 * test/support/rule-checks/with-rules.ts, and `simTest` from sim-test.ts in that directory.
 */

import { expect, test } from 'vitest';
import { filesIn, textOf } from '../support/sources.ts';

/** The files that may use the package's own functions, by reason. */
const allowed: Readonly<Record<string, readonly string[]>> = {
  'adds the checks': [
    'test/search/deploys/simulator.ts',
    'test/support/rule-checks/sim-test.ts',
    'test/support/rule-checks/with-rules.ts',
  ],
  'tests what these functions do for a user': [
    'test/search/fuzz/files.slow.test.ts',
    'test/sim/checks/shipped-checks.test.ts',
    'test/sim/options/wrong-options.test.ts',
    'test/sim/repeat-on-windows.test.ts',
    'test/sim/replay-command.test.ts',
    'test/sim/run/run-sim.slow.test.ts',
    'test/sim/sim-vitest.slow.test.ts',
  ],
  'tests the built package, or code from the manual': [
    'test/sim/guards/late-code.long.test.ts',
    'test/sim/node-apis/load.long.test.ts',
    'test/sim/node-apis/rate-limiters.long.test.ts',
    'test/sim/stored/record.ts',
    'test/sim/trace/page.slow.test.ts',
    'test/system/examples/billing.system.test.ts',
    'test/system/install/user/jest.test.cjs',
    'test/system/install/user/simulation.test.mts',
    'test/system/install/user/take-a-lock.mjs',
    'test/system/recipes/simulated.ts',
    'test/tidy/example-runs.ts',
  ],
  'names the entry points, but runs no simulation': [
    'test/peer/api/across-copies.long.test.ts',
    'test/tidy/api-examples.slow.test.ts',
    'test/tidy/sim-checks.test.ts',
    'test/tidy/tidy.test.ts',
  ],
};

const plainFunction = /\b(runSim|runSeeds?|simTest|checkTrace)\b/;

/** Strings that name a module with such a function, or a directory from which to load one. */
const plainModules: readonly RegExp[] = [
  /src\/sim\/(index|vitest|adapter-core|run\/run-(sim|seed)|trace\/check-trace)\.ts['"`]/,
  /['"]lockmesh\/sim(\/vitest)?['"]/,
  /(package|\.)\/(sim\.cjs|vitest\.mjs|adapter-core\.cjs)['"`]/,
  /['"]src\/sim['"]/,
];

/** It searches the text, so that it also finds dynamic imports and programs in strings. */
function usesPlainSimulator(text: string): boolean {
  const rest = text
    .replace(/import type [^;]+;/g, '')
    .replace(/import \{([^}]*)\} from [^;]+;/g, (statement, names: string) => {
      return plainFunction.test(names.replace(/\btype \w+/g, '')) ? statement : '';
    });
  return plainModules.some((pattern) => pattern.test(rest));
}

test('only the listed files use the simulator without the checks of the tests', () => {
  const code = filesIn('test', '').filter((path) => /\.[cm]?[jt]sx?$/.test(path));
  const users = code.filter((path) => usesPlainSimulator(textOf(path)));
  expect(users).toEqual(Object.values(allowed).flat().toSorted());
});

test.each([
  ["import { runSim } from '../../src/sim/index.ts';", true],
  ["import {\n  checkTrace as check,\n  type Trace,\n} from '../../src/sim/index.ts';", true],
  ["import { runSeeds } from '../../src/sim/run/run-sim.ts';", true],
  ["import { simTest } from 'lockmesh/sim/vitest';", true],
  ["import * as sim from '../../src/sim/index.ts';", true],
  ["export * from '../../src/sim/index.ts';", true],
  ["const sim = await import('../../src/sim/index.ts');", true],
  ["const { runSim } = require('lockmesh/sim');", true],
  ["const sim = load('./sim.cjs');", true],
  ["import { type Sim, swarm } from '../../src/sim/index.ts';", false],
  ["import type { runSim } from '../../src/sim/index.ts';", false],
  ["import { runSim } from '../support/rule-checks/with-rules.ts';", false],
])('%j counts as such a use: %s', (text, isUse) => {
  expect(usesPlainSimulator(text)).toBe(isUse);
});
