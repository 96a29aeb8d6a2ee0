/** Compares the results of a release's tests with the accepted differences. */

import type { Difference } from './differences.ts';

export interface Result {
  readonly file: string;
  /** Empty for an error outside of any test. */
  readonly name: string;
  readonly errors: readonly string[];
}

/** @returns the tests that fail as accepted, and all that is wrong */
export function judge(
  results: readonly Result[],
  accepted: readonly Pick<Difference, 'file' | 'tests'>[],
): { differing: Result[]; faults: string[] } {
  const failed = results.filter(({ errors }) => errors.length > 0);
  const differing = new Set<Result>();
  const faults: string[] = [];
  for (const { file, tests } of accepted) {
    for (const start of tests) {
      const found = failed.filter((each) => each.file === file && each.name.startsWith(start));
      for (const result of found) differing.add(result);
      if (found.length > 0) continue;
      faults.push(`${file}: "${start}" no longer differs. Remove it from the list.`);
    }
  }
  for (const { file, name, errors } of failed.filter((result) => !differing.has(result))) {
    // A test that fails as accepted may leave a process that writes during the clean-up. That
    // clean-up runs again after the edits, and must pass then.
    const isCleanUp = name === '' && errors.every((error) => error.startsWith('ENOTEMPTY'));
    if (isCleanUp && [...differing].some((result) => result.file === file)) continue;
    faults.push(`${file}: ${name}\n${errors.join('\n')}`);
  }
  return { differing: [...differing], faults };
}
