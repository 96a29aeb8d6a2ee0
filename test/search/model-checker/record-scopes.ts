/**
 * The scopes in which holders read and write a record (section 14).
 */

import { type Claim, change, claim, recordClaims, type Scope, scope } from './scope.ts';

export const settle = 'settle abcde';

/** The prelude in which a claim is granted, or joins the queue. */
export function asked(claim: number): readonly string[] {
  return [`acquire ${claim}`, settle];
}

/** The prelude in which a claim is granted, and reads. */
export function read(claim: number): readonly string[] {
  return [...asked(claim), `read ${claim}`, settle];
}

/** The prelude in which the first claim writes. The WRITE is lost on the links in `cuts`. */
export function written(cuts: readonly string[], end: 'release' | 'give up' = 'release'): string[] {
  const reached = [...'bcde'].filter((id) => !cuts.includes(`a${id}`)).join('');
  const breaks = cuts.map((link) => `cut ${link}`);
  return [...read(1), ...breaks, 'write 1', `settle a${reached}`, `${end} 1`, settle];
}

/** The only voter a writes, and proposes. It has not seen yet that its links to `ids` are cut. */
export function proposedAlone(ids: string): readonly string[] {
  return [...read(1), ...[...ids].map((id) => `cut a${id}`), 'write 1', 'release 1', 'propose 1'];
}

/** a writes, and then `reader` reads. */
export function readBy(reader: string, habits: Partial<Claim>): readonly Claim[] {
  return [...recordClaims('a'), claim(reader, 'x', { record: 'reads', ...habits })];
}

function records(name: string, changes: Partial<Scope>): Scope {
  return scope(name, { knowsRecords: true, goals: ['mark read', 'all over'], ...changes });
}

/** The first claim is about to write, and the second one waits for the lock. */
const beforeWrite = [...read(1), ...asked(2)];
const bothAsked = [...asked(1), ...asked(2)];

/** The link of a write is slow for almost a lease, while the vote of a keeps the lock. */
export const slowWrite: Partial<Scope> = {
  voters: 2,
  claims: recordClaims('a'),
  prelude: read(1),
  budgets: { beats: 2 },
  slowMax: 2,
};

/** Only a, b and c have a write. b and c restart, and have the copy of e. d has sent its READ. */
export const twoOfFive: Partial<Scope> = {
  voters: 5,
  claims: readBy('d', { hangs: true }),
  budgets: { breaks: 2, restarts: 2 },
  seesDown: false,
  prelude: [
    ...[...written(['ad', 'ae']), ...asked(2), 'restart b', 'restart c', 'read 2'],
    ...['settle ab ac de bc bd cd', 'settle be ce'],
  ],
};

/** Only a and b have a write. b restarts, and its recovery ends before it has any link. */
export const lateLinks: Partial<Scope> = {
  claims: readBy('c', { hangs: true }),
  budgets: { beats: 3, breaks: 1, restarts: 1 },
  slowMax: 4,
  prelude: [...written(['ac']), ...asked(2), 'restart b', 'beat', 'beat', 'beat'],
};

/** a proposes `voters`. c reads when it has the new epoch. */
function moved(name: string, voters: string, changes: Partial<Scope>): Scope {
  return records(name, {
    claims: readBy('c', { isLate: true }),
    changes: [change('a', voters)],
    prelude: [...read(1), 'propose 1'],
    goals: ['mark read after a change', 'all over'],
    ...changes,
  });
}

const oneOfThree = { voters: 1, members: 2 };

/** `npm run search -- model` searches each of these completely. */
export const recordScopes: readonly Scope[] = [
  records('records-plain', { claims: recordClaims('ab'), prelude: asked(1) }),
  records('records-first-use', {
    claims: recordClaims('aB'),
    prelude: bothAsked,
    knowsRecords: false,
  }),
  records('records-crash', {
    claims: recordClaims('abC'),
    prelude: [...beforeWrite, ...asked(3)],
    budgets: { crashes: 1 },
  }),
  records('records-member', {
    members: 1,
    claims: recordClaims('dB'),
    prelude: beforeWrite,
    budgets: { crashes: 1 },
  }),
  records('records-give-up', {
    claims: recordClaims('aBC'),
    prelude: [...beforeWrite, ...asked(3), 'cut ac'],
    budgets: { breaks: 1, giveUps: 1 },
    goals: ['mark read', 'written back', 'all over'],
  }),
  // The write of a misses c, and is still under way to b.
  records('records-shared', {
    claims: [...recordClaims('a'), ...[...'bc'].map((id) => claim(id, 'X', { record: 'reads' }))],
    prelude: [...beforeWrite, ...asked(3), 'cut ac', 'write 1', 'give up 1', 'settle ac'],
    budgets: { breaks: 2, giveUps: 1 },
  }),
  records('records-break', {
    claims: recordClaims('aB'),
    prelude: beforeWrite,
    budgets: { breaks: 1 },
  }),
  records('records-slow', { ...slowWrite, goals: ['all over'] }),
  records('records-restart', {
    claims: recordClaims('aC'),
    prelude: beforeWrite,
    budgets: { restarts: 1 },
    seesDown: false,
    goals: ['mark read', 'copied', 'all over'],
  }),
  records('records-rolling', {
    claims: readBy('c', { isLate: true }),
    prelude: written(['ac']),
    budgets: { breaks: 1, restarts: 3 },
    victims: 'bac',
    isRolling: true,
    seesDown: false,
    goals: ['mark read', 'copied by each voter', 'all over'],
  }),
  records('records-late-links', { ...lateLinks, goals: ['mark read', 'copied'] }),
  records('records-two-of-five', {
    ...twoOfFive,
    islands: 'ab ac bcd',
    goals: ['mark read', 'copied'],
  }),
  moved('records-1-1', 'b', {
    voters: 1,
    members: 1,
    claims: recordClaims('aB'),
    prelude: [],
    knowsRecords: false,
  }),
  moved('records-1-3', 'abc', {
    ...oneOfThree,
    budgets: { breaks: 2 },
    prelude: proposedAlone('bc'),
    islands: 'ab bc',
  }),
  moved('records-2-2', 'bc', { voters: 2, members: 1 }),
  moved('records-3-1', 'c', { prelude: [...read(1), 'write 1', 'propose 1'] }),
];

export const largeRecordScopes: readonly Scope[] = [
  moved('records-1-3-write-in-joint', 'abc', oneOfThree),
  moved('records-3-1-write-in-joint', 'c', {}),
  records('records-two-of-five-all-links', { ...twoOfFive, goals: ['mark read', 'copied'] }),
  records('records-from-the-start', { claims: recordClaims('ab') }),
];
