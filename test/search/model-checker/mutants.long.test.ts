/**
 * Each part of the rules for configuration changes and records is necessary, and the model checker
 * detects its removal.
 */

import { expect, onTestFinished, test } from 'vitest';
import { bugNamed, bugs } from '../mutation/mutants.ts';
import { plant } from '../mutation/mutate.ts';
import { Thread } from '../mutation/thread.ts';
import { mutants } from './mutants.ts';
import { search } from './search.ts';
import type { Result } from './traverse.ts';

test('each mutant that the model checker must kill has a scope', () => {
  const planted = bugs.filter(({ check }) => check === 'explorer').map(({ name }) => name);
  expect(mutants.map(({ scope }) => scope.name)).toEqual(planted);
});

test.each(mutants)('$scope.name fails only with its mutant', async ({ scope, failure }) => {
  expect(search(scope)).toMatchObject({ failure: null, path: [] });
  const thread = new Thread('test/search/model-checker/search.ts', plant(bugNamed(scope.name)));
  onTestFinished(() => thread.close());
  const result = await thread.call<Result>('search', [scope]);
  expect(result.failure).toContain(failure);
});
