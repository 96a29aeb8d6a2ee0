/** Scopes with a configuration change. The numbers in a name are the old and new voter counts. */

import { change, claim, type Goal, leaseMs, type Scope, scope } from './scope.ts';

export const longMs: number = 2 * leaseMs;

const kept: readonly Goal[] = ['held in joint', 'held after a change'];
const handedOver: readonly Goal[] = [...kept, 'waits for a holder', 'handed over', 'all over'];
const crash = { crashes: 1 };

/** The voter a hands over to the member b. */
const oneToOne = { voters: 1, members: 1, changes: [change('a', 'b')], goals: handedOver };

/** The member c holds the lock. It opens a link to b, and closes its link to a. */
const heldByMember = {
  ...oneToOne,
  members: 2,
  claims: [claim('c', 'x'), claim('b', 'x')],
  prelude: ['acquire 1', 'settle abc', 'acquire 2', 'settle abc', 'propose 1'],
};

const oneToThree = {
  ...oneToOne,
  members: 2,
  changes: [change('a', 'abc')],
  claims: [claim('a', 'x')],
  prelude: ['acquire 1'],
  goals: ['held after a change'],
} as const;

const twoToTwo = {
  ...oneToThree,
  voters: 2,
  members: 1,
  changes: [change('a', 'bc')],
  prelude: ['acquire 1', 'settle abc'],
  goals: kept,
};

const threeToOne = { voters: 3, members: 0, changes: [change('a', 'c')] };

const rivals = {
  claims: [],
  changes: [change('a', 'a'), change('b', 'b')],
  goals: ['changed'],
} as const;

/** The member b holds the lock while its only voter changes the lease. */
function lease(name: string, fromMs: number, toMs: number, changes: Partial<Scope>): Scope {
  return scope(name, {
    ...oneToOne,
    leaseMs: fromMs,
    changes: [change('a', 'a', toMs)],
    claims: [claim('b', 'x'), claim('a', 'x')],
    prelude: ['acquire 1', 'settle ab'],
    ...changes,
  });
}

/**
 * a is granted by a and c, and is then cut off from c. Later c gets the vote of b, which has not
 * heard of a. Then b changes the lease, while a waits to pass c (rule 4.11).
 */
function passing(name: string, fromMs: number, toMs: number, changes: Partial<Scope>): Scope {
  return scope(name, {
    leaseMs: fromMs,
    claims: [claim('a', 'x'), claim('c', 'x')],
    changes: [change('b', 'abc', toMs)],
    prelude: [
      ...['acquire 1', 'settle ac', 'cut ac', 'acquire 2', 'beat', 'settle bc'],
      ...['propose 1', 'b>c', 'c>b', 'settle ab'],
    ],
    islands: 'ab',
    beatMs: [0.2 * fromMs, 0.2 * fromMs],
    slowMax: 6,
    budgets: { beats: 3, breaks: 1 },
    ...changes,
  });
}

const slow = { budgets: { beats: 3 }, slowMax: 1 };

/** `npm run search -- model` searches each of these completely. */
export const changeScopes: readonly Scope[] = [
  scope('change-1-1', { ...oneToOne, budgets: crash }),
  scope('change-1-1-break', { ...oneToOne, budgets: { breaks: 1 } }),
  scope('change-1-1-time', { ...oneToOne, budgets: { ...crash, beats: 3 } }),
  scope('change-1-1-member', { ...heldByMember, budgets: crash }),
  scope('change-1-1-member-renewal', {
    ...heldByMember,
    victims: 'ab',
    budgets: { ...crash, beats: 3, renewals: 1 },
    goals: [...kept, 'renewed after an exit'],
  }),
  scope('change-1-3', { ...oneToThree, budgets: crash }),
  scope('change-2-2', { ...twoToTwo, budgets: crash }),
  scope('change-3-1', { ...twoToTwo, ...threeToOne, budgets: crash }),
  scope('change-abandon', {
    ...oneToOne,
    prelude: ['acquire 1'],
    claims: [claim('a', 'x'), claim('a', 'x')],
    budgets: { ...crash, beats: 3 },
    victims: 'b',
    goals: ['held after a change', 'handed over', 'abandoned'],
  }),
  scope('change-rivals-of-2', { ...rivals, voters: 2, budgets: crash }),
  scope('change-rivals-of-3', { ...rivals, budgets: crash }),
  lease('change-shorter', longMs, leaseMs, { budgets: { ...crash, beats: 3 } }),
  lease('change-longer', leaseMs, longMs, { budgets: { ...crash, beats: 3 } }),
  lease('change-shorter-slow', longMs, leaseMs, slow),
  lease('change-longer-slow', leaseMs, longMs, slow),
  passing('change-shorter-passing', longMs, leaseMs, { goals: ['holder passes'] }),
  // b lets a pass by the longer lease, which is too late for a.
  passing('change-longer-passing', leaseMs, longMs, { goals: ['waits for a holder'] }),
  scope('change-there-and-back', {
    ...oneToOne,
    changes: [change('a', 'b'), change('b', 'a')],
    budgets: { breaks: 1 },
    goals: [...handedOver, 'changed twice'],
  }),
  scope('change-shared', {
    ...oneToOne,
    claims: [claim('a', 'x', { downgrades: true }), claim('b', 'X')],
    budgets: crash,
    goals: [...handedOver, 'held together'],
  }),
  scope('change-steal', {
    ...oneToOne,
    claims: [claim('a', 'x'), claim('b', 'x', { patience: 'steal' })],
    budgets: crash,
  }),
  scope('change-lingering', {
    ...oneToOne,
    claims: [claim('a', 'x', { lingers: true }), claim('a', 'x'), claim('b', 'x')],
    budgets: crash,
    goals: [...handedOver, 'granted again'],
  }),
];

export const largeChangeScopes: readonly Scope[] = [
  scope('change-1-1-member-from-the-start', { ...heldByMember, prelude: [], budgets: crash }),
  scope('change-2-2-rival', {
    ...twoToTwo,
    claims: [claim('a', 'x'), claim('c', 'x')],
    goals: handedOver,
  }),
  passing('change-shorter-passing-heard', longMs, leaseMs, {
    islands: 'ab bc',
    goals: ['holder passes', 'changed'],
  }),
  passing('change-longer-passing-heard', leaseMs, longMs, { islands: 'ab bc', goals: ['changed'] }),
];
