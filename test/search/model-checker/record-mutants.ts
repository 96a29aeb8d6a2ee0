/** Lists each record mutant with a scope in which the model checker kills it. */

import {
  asked,
  lateLinks,
  proposedAlone,
  read,
  readBy,
  settle,
  slowWrite,
  twoOfFive,
  written,
} from './record-scopes.ts';
import { change, type Mutant, mutant, recordClaims, type Scope } from './scope.ts';

function loses(name: string, changes: Partial<Scope>): Mutant {
  return mutant(name, 'misses the mark of claim', { knowsRecords: true, ...changes });
}

/** Only a and b have a write. b restarts while c holds the lock. */
const forgottenByB = {
  claims: readBy('c', { hangs: true }),
  budgets: { breaks: 1, restarts: 1 },
  prelude: [...written(['ac']), ...asked(2), 'restart b', 'settle ab'],
  islands: 'bc',
};

export const recordMutants: readonly Mutant[] = [
  loses('version-without-the-token', {
    voters: 2,
    claims: recordClaims('abA'),
    prelude: [...asked(1), ...asked(2), ...asked(3)],
  }),
  loses('read-without-write-back', {
    claims: recordClaims('aAB'),
    budgets: { breaks: 2, giveUps: 1 },
    prelude: [...written(['ab', 'ac'], 'give up'), ...read(2), 'release 2', ...asked(3)],
  }),
  // Only a and b have the first write, and only e has the second. c restarts, and copies the first.
  loses('copy-counts-as-a-write', {
    voters: 5,
    claims: recordClaims('aeAE'),
    budgets: { breaks: 8, giveUps: 2, restarts: 1 },
    prelude: [
      ...[...written(['ac', 'ad', 'ae'], 'give up'), ...asked(2), 'read 2', 'settle cde'],
      ...['cut ae', 'cut be', 'cut ce', 'cut de', 'write 2', 'give up 2', settle],
      ...['restart c', 'settle ce', 'settle abcd', 'cut ce', 'c!e', ...asked(3)],
      ...['read 3', 'settle abc', 'release 3', ...asked(4)],
    ],
    islands: 'cde',
  }),
  // b answers a write, restarts, and copies from c, d and e. Then c gets the write.
  loses('answer-outlasts-its-link', {
    voters: 5,
    claims: recordClaims('aE'),
    budgets: { breaks: 3, restarts: 1 },
    prelude: [
      ...[...read(1), 'cut ad', 'cut ae', 'write 1', 'settle ab', 'restart b', 'settle ab'],
      ...['settle bcde', 'settle ac', 'settle ad', 'release 1', 'cut ab', 'b!a', ...asked(2)],
    ],
    islands: 'bde',
  }),
  mutant('old-answer-never-counts', 'is writing forever', { ...slowWrite, knowsRecords: true }),
  loses('answer-before-the-copy', forgottenByB),
  loses('complete-after-one-copy', forgottenByB),
  loses('partial-copy-counts', { ...twoOfFive, islands: 'bc bd cd' }),
  loses('every-offer-is-the-first', { ...lateLinks, islands: 'bc' }),
  loses('late-voter-does-not-wait', { ...lateLinks, islands: 'bc' }),
  loses('accepted-before-the-hand-over', {
    voters: 1,
    members: 1,
    claims: readBy('b', { isLate: true }),
    changes: [change('a', 'b')],
    budgets: { breaks: 3 },
    prelude: proposedAlone('b'),
  }),
  // The reader c tells b of the proposal. b answers the READ before it has the COPY of a.
  loses('request-outlives-its-state', {
    voters: 1,
    members: 2,
    claims: readBy('c', { hangs: true }),
    changes: [change('a', 'b')],
    budgets: { breaks: 2 },
    prelude: [
      ...[...proposedAlone('bc'), 'settle ac bc', 'acquire 2', 'settle ac bc'],
      ...['read 2', 'settle bc'],
    ],
  }),
];
