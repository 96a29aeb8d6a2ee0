/**
 * Each part of the rules for configuration changes and records is necessary, and the model checker
 * detects its removal.
 */

import { expect, onTestFinished, test } from 'vitest';
import { mutantNamed, mutants } from '../mutation/mutants.ts';
import { mutate } from '../mutation/mutate.ts';
import { Thread } from '../mutation/thread.ts';
import { mutants as scopedMutants } from './mutants.ts';
import { search } from './search.ts';
import type { Result } from './traverse.ts';

test('each mutant that the model checker must kill has a scope', () => {
  const names = mutants.filter(({ check }) => check === 'model-checker').map(({ name }) => name);
  expect(scopedMutants.map(({ scope }) => scope.name)).toEqual(names);
});

test.each(scopedMutants)('$scope.name fails only with its mutant', async ({ scope, failure }) => {
  expect(search(scope)).toMatchObject({ failure: null, path: [] });
  const thread = new Thread('test/search/model-checker/search.ts', mutate(mutantNamed(scope.name)));
  onTestFinished(() => thread.close());
  const result = await thread.call<Result>('search', [scope]);
  expect(result.failure).toContain(failure);
});
