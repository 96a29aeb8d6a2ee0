/** The scopes and mutants in which voters adopt a crashed holder's lock (rule 13.25). */

import { claim, type Mutant, mutant, type Scope, scope, stepMs } from './scope.ts';

/** The list expires just after a step, so a grant in any earlier step is a violation. */
const adoption = {
  inUseMs: 2 * stepMs + 1,
  budgets: { crashes: 1 },
  victims: 'a',
  goals: ['adopted twice'],
} as const;

export const adoptionScopes: readonly Scope[] = [
  scope('adoption', adoption),
  scope('adoption-time', {
    ...adoption,
    budgets: { crashes: 1, beats: 2 },
    goals: ['adopted twice', 'granted after an adoption'],
    prelude: ['acquire 1', 'settle abc', 'acquire 2', 'settle abc', 'crash a'],
  }),
  // b has the vote of c from before the grant of a.
  scope('adoption-passed-waiter', {
    ...adoption,
    prelude: ['acquire 1', 'acquire 2', 'b>c', 'a>c'],
  }),
  // a and b vote for the member d. c never hears of d's claim, so its own waiter is first in line.
  scope('adoption-crash', {
    ...adoption,
    members: 1,
    claims: [claim('d', 'x'), claim('c', 'x')],
    budgets: { crashes: 2 },
    victims: 'ad',
    prelude: ['acquire 1', 'settle abd', 'acquire 2', 'crash d', 'd!c', 'settle ad bd ac bc'],
  }),
];

const tooEarly = "is granted while a vanished holder's lock is in use";

/** a is granted the lock and crashes, and its COMMIT is lost. */
const lostCommit = {
  ...adoption,
  prelude: ['acquire 1', 'a>b', 'a>c', 'b>a', 'crash a', 'a!b', 'a!c'],
  goals: [],
};

export const adoptionMutants: readonly Mutant[] = [
  mutant('adoption-needs-a-commit', tooEarly, lostCommit),
  mutant('adopted-lock-never-expires', 'is waiting forever', lostCommit),
];
