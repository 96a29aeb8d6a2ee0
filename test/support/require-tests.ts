/** Vitest passes a run in which it skips every test, so a mistyped title would look like a fix. */

import type { Plugin } from 'vitest/config';
import type { Reporter } from 'vitest/node';

const reporter: Reporter = {
  onTestRunEnd(modules, _errors, reason) {
    const hasPassed = modules.some(({ children }) => !children.allTests('passed').next().done);
    if (hasPassed || reason !== 'passed') return;
    console.error('No test ran. Check the title or the tag, and whether the tests need root.');
    process.exitCode = 1;
  },
};

export const requireTests: Plugin = {
  name: 'require-tests',
  configureVitest({ vitest }) {
    if (!vitest.config.reporters.includes(reporter)) vitest.config.reporters.push(reporter);
  },
};
