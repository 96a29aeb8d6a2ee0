/** The bootstrap model still matches `Discovery`. Its full searches take too long for a test. */

import { expect, test } from 'vitest';
import { mutantNamed } from '../../mutation/mutants.ts';
import { mutate } from '../../mutation/mutate.ts';
import { findPossible } from '../traverse.ts';
import { actionsOf } from './actions.ts';
import { Discoveries, loadDiscovery } from './discoveries.ts';
import type { BootstrapScope } from './scope.ts';
import { bootstrapScopes } from './scopes.ts';
import { searchBootstrap } from './search.ts';
import { World } from './world.ts';

const code = await loadDiscovery();

const small: BootstrapScope = {
  name: 'small',
  platform: 'directory',
  peers: ['new', 'holder'],
  budgets: { beats: 2 },
  goals: ['opens with a carried lock'],
};

test('a search fails only with a mutant, and prints the path', async () => {
  expect(searchBootstrap(small, code, 10_000).failure).toBeNull();
  const mutated = await loadDiscovery(mutate(mutantNamed('opens-before-settled')));
  const { failure, path } = searchBootstrap(small, mutated, 10_000);
  expect(failure).toBe('a opens without the lock of b');
  expect(path.at(-1)).toContain('[a: open]');
});

test('a search fails if it misses a goal', () => {
  const { failure } = searchBootstrap({ ...small, budgets: {} }, code, 10_000);
  expect(failure).toBe('goals not reached: opens with a carried lock');
});

test.each(bootstrapScopes)('merging states changes no random path of $name', (scope) => {
  const exact = walk(new World(scope, code, new Discoveries(false)));
  expect(walk(new World(scope, code))).toEqual(exact);
});

/** The actions and outputs of some random paths, which are the same in each run. */
function walk(world: World): readonly string[] {
  const lines: string[] = [];
  const actions = actionsOf(world);
  for (const name of world.scope.prelude?.split(/,\s*/) ?? []) findPossible(actions, name).take();
  world.onOutput = (_, output) => lines.push(JSON.stringify(output));
  const first = world.state.words.slice();
  let random = 1;
  for (let path = 0; path < 12; path += 1) {
    world.state.words.set(first);
    for (let depth = 0; depth < 100; depth += 1) {
      const possible = actions.filter((action) => action.isPossible());
      random = (random * 48_271) % 2_147_483_647;
      const action = possible[random % possible.length];
      if (action === undefined) break;
      lines.push(action.name);
      action.take();
    }
  }
  return lines;
}
