/** Writes `results.json`, because vitest's JSON reporter omits diffs and unhandled errors. */

import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Reporter, TestModule } from 'vitest/node';

export interface Result {
  readonly file: string;
  /** Empty for an error outside of any test. */
  readonly name: string;
  readonly errors: readonly string[];
}

type Failures = readonly { message: string; diff?: unknown }[];

export default class ResultsReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: Failures): void {
    const results: Result[] = [];
    const add = (file: string, name: string, failures: Failures): void => {
      const errors = failures.map(({ message, diff }) => `${message}\n${diff ?? ''}`);
      results.push({ file, name, errors });
    };
    for (const module of modules) {
      const file = relative('', module.moduleId);
      const outside = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
      if (outside.length > 0) add(file, '', outside);
      for (const test of module.children.allTests()) {
        const result = test.result();
        if (result.state === 'passed') add(file, test.name, []);
        if (result.state === 'failed') add(file, test.name, result.errors);
        if (result.state === 'pending') add(file, test.name, [{ message: 'It did not finish.' }]);
      }
    }
    if (unhandled.length > 0) add('Unhandled errors', '', unhandled);
    writeFileSync('results.json', JSON.stringify(results));
  }
}
