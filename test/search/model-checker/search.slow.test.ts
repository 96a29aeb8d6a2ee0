/** The search reports violations, and its optimizations lose no outcomes. */

import { expect, test } from 'vitest';
import { Cores } from './cores.ts';
import type { Mesh } from './mesh.ts';
import { change, claim, recordClaims, type Scope, scope } from './scope.ts';
import { search } from './search.ts';
import { StateTable } from './state-table.ts';

test('prints the path to a violation', () => {
  const claims = [claim('a', 'x', { hangs: true }), claim('a', 'x')];
  expect(search(scope('the holder hangs', { voters: 1, claims }))).toMatchObject({
    failure: 'claim 2 is waiting forever',
    path: [
      'acquire 1    a makes claim 1: x exclusive (wait) [claim 1 held]',
      'acquire 2    a makes claim 2: x exclusive (wait) [claim 2 waiting]',
      'then time passes without faults',
    ],
  });
});

test('fails if it misses a goal, stops early, or cannot play its prelude', () => {
  const pair = scope('pair', { voters: 2 });
  expect(search(pair).failure).toBeNull();
  expect(search({ ...pair, goals: ['recovered'] }).failure).toBe('goals not reached: recovered');
  expect(search(pair, { statesMax: 10 }).failure).toBe('incomplete: more than 10 states');
  expect(() => search({ ...pair, prelude: ['a>b'] })).toThrow('Cannot take the action "a>b"');
});

test.each([
  scope('two claims'),
  scope('a downgrade', {
    quorum: 3,
    claims: [claim('a', 'x', { downgrades: true }), claim('b', 'X')],
  }),
  scope('a steal', {
    quorum: 3,
    claims: [claim('a', 'x'), claim('b', 'x', { patience: 'steal' })],
  }),
  scope('a break', { voters: 2, budgets: { breaks: 1 } }),
  scope('a restart', { claims: [claim('a', 'x')], budgets: { restarts: 1 }, victims: 'c' }),
  scope('a change', { voters: 1, members: 1, changes: [change('a', 'b')] }),
  scope('a record', { voters: 2, claims: recordClaims('aB') }),
])('the reduction loses no outcome of $name', (searched) => {
  const cores = new Cores();
  const full = outcomesOf(searched, cores, false);
  const reduced = outcomesOf(searched, cores, true);
  expect(reduced.states).toBeLessThan(full.states);
  expect(reduced.outcomes).toEqual(full.outcomes);
});

/** Every core state, every set of claims that are valid together, and every state at rest. */
function outcomesOf(searched: Scope, cores: Cores, isReduced: boolean) {
  const outcomes = new Set<string>();
  const visit = (mesh: Mesh, isAtRest: boolean): void => {
    for (const core of mesh.running) outcomes.add(`core ${core}`);
    outcomes.add(`valid ${mesh.peers.map((peer) => mesh.coreOf(peer).valid)}`);
    if (isAtRest) outcomes.add(`at rest ${mesh.running}`);
  };
  const { failure, states } = search(
    { ...searched, goals: ['all over'] },
    { cores, isReduced, visit },
  );
  expect(failure).toBeNull();
  return { states, outcomes: [...outcomes].sort() };
}

test('StateTable stores each state once, even with so many states that hashes collide', () => {
  const table = new StateTable(2);
  for (let count = 0; count < 1_000_000; count += 1) {
    table.add(Int32Array.of(count % 500_000, Math.imul(count % 1_000, 0x01234567)), 0, 0);
  }
  expect(table.size).toBe(500_000);
});
