/** What each model allows and forbids, and how verdicts are explained. */

import { expect, test } from 'vitest';
import { type CheckHistoryOptions, checkHistory } from '../../../src/sim/history/check-history.ts';
import type { HistoryOperation } from '../../../src/sim/history/operation.ts';

type Rest = Partial<HistoryOperation>;
type History = readonly HistoryOperation[];

function maker(op: HistoryOperation['op'], usual: Rest = {}) {
  return (client: string, call: number, rest: Rest = {}): HistoryOperation => {
    return { client, op, names: ['x'], call, return: call + 1, result: 'ok', ...usual, ...rest };
  };
}

const grant = maker('acquire');
const share = maker('acquire', { mode: 'shared' });
const busy = maker('try', { result: 'busy' });
const look = maker('look', { result: 'held' });
const downgrade = maker('downgrade');
const release = maker('release');
const lost = maker('lost');
const gone: Rest = { result: 'gone' };
const open: Rest = { result: 'unknown', return: null };
const both: Rest = { names: ['x', 'y'] };

const held = [grant('a', 0, { token: 5 })];
const released = [...held, release('a', 4)];
const expired = [...held, lost('a', 1, { return: 10 })];
const downgraded = [...held, downgrade('a', 4)];

/** Each row has a title, a base history, a legal addition, an illegal addition, and options. */
const rows: [string, History, HistoryOperation, HistoryOperation, CheckHistoryOptions?][] = [
  ['a grant waits for the release', released, grant('b', 6), grant('b', 2)],
  ['a grant may happen at its return', released, grant('b', 2, { return: 9 }), grant('b', 2)],
  ['a lock is not reentrant', released, grant('a', 6), grant('a', 2)],
  [
    "only a downgraded lock's client shares its token",
    downgraded,
    share('a', 6, { token: 5, hold: 'nested' }),
    share('b', 6, { token: 5 }),
  ],
  [
    'a reader shares a token only if it is requested before the release',
    [...downgraded, release('a', 10)],
    share('a', 8, { token: 5, hold: 'nested' }),
    share('a', 12, { token: 5, hold: 'nested' }),
  ],
  [
    'a downgrade that came too late shares no token',
    [...expired, downgrade('a', 4, gone)],
    share('a', 2, { token: 6, hold: 'nested', return: 12 }),
    share('a', 2, { token: 5, hold: 'nested', return: 12 }),
  ],
  [
    'a nested reader passes its token on after the release',
    [...downgraded, share('a', 6, { token: 5, hold: 'first' }), release('a', 10)],
    share('a', 12, { token: 5, hold: 'second' }),
    share('b', 12, { token: 5, hold: 'second' }),
  ],
  [
    "a reader shares a token only on the downgraded lock's name",
    [...downgraded, grant('b', 0, { names: ['y'], token: 5 }), release('b', 2, { names: ['y'] })],
    share('a', 6, { token: 5, hold: 'nested' }),
    share('a', 6, { names: ['y'], token: 5, hold: 'nested' }),
  ],
  [
    "a downgraded lock's token is stale after the next writer",
    [...downgraded, release('a', 10), grant('b', 12, { token: 6 }), release('b', 14)],
    share('a', 16, { token: 7, hold: 'nested' }),
    share('a', 16, { token: 5, hold: 'nested' }),
  ],
  ['names are independent', held, grant('b', 2, { names: ['y'] }), grant('b', 2, both)],
  ['a release needs a lock', [], release('a', 0, gone), release('a', 0)],
  ['a held lock is not gone', held, release('a', 2), release('a', 2, gone)],
  ['a loss precedes the next grant', [...expired, grant('b', 4)], look('a', 6, gone), look('a', 6)],
  ['a lost lock stays lost', [...expired, look('a', 4, gone)], look('a', 2), look('a', 6)],
  ['a pending grant may happen', [grant('a', 0, open)], release('a', 5), release('b', 5)],
  ['a pending grant may never happen', held, grant('b', 2, open), grant('b', 2)],
  ['a crash frees a lock', [...held, lost('a', 4, open)], grant('b', 6), grant('b', 2)],
  ['tokens increase', released, grant('b', 6, { token: 6 }), grant('b', 6, { token: 5 })],
  ['readers exclude only writers', [share('a', 0)], share('b', 2), grant('b', 2)],
  ['readers wait for the downgrade', downgraded, share('b', 6), share('b', 2)],
  ['writers wait for release', [...downgraded, release('a', 8)], grant('b', 9), grant('b', 6)],
  ['a downgraded lock is held', downgraded, look('a', 6), look('a', 6, gone)],
  ['a holder may downgrade twice', downgraded, downgrade('a', 6), downgrade('b', 6)],
  ['no downgrade after a release', released, downgrade('a', 6, gone), downgrade('a', 6)],
  [
    'an unfinished downgrade may take effect',
    [...held, downgrade('a', 2, open)],
    share('b', 4),
    grant('b', 4),
  ],
  ['a downgrade is fenced', downgraded, share('b', 6, { token: 6 }), share('b', 6, { token: 4 })],
  ['strict: busy needs a holder', released, busy('b', 4), busy('b', 6), { strict: true }],
  [
    'strict: a reader does not make a lock busy for another reader',
    downgraded,
    busy('b', 6),
    busy('b', 6, { mode: 'shared' }),
    { strict: true },
  ],
  [
    'the tokens of readers are unordered among themselves',
    [share('a', 0, { token: 7 }), release('a', 2)],
    share('b', 4, { token: 3 }),
    grant('b', 4, { token: 7 }),
  ],
  [
    'the tokens model allows two holders',
    held,
    grant('b', 2, { token: 6 }),
    grant('b', 2, { token: 4 }),
    { model: 'tokens' },
  ],
  ['permits add up', held, grant('b', 2), grant('b', 2, { permits: 2 }), { model: 'semaphore:2' }],
];

for (const [claim, common, legal, illegal, options] of rows) {
  test.each([false, true])(`${claim} (searchesAll: %s)`, (searchesAll) => {
    expect(checkHistory([...common, legal], { ...options, searchesAll }).verdict).toBe('ok');
    expect(checkHistory([...common, illegal], { ...options, searchesAll }).verdict).toBe('illegal');
  });
}

test('by default, the model is inferred from the history and is not strict', () => {
  expect(checkHistory(released)).toEqual({ verdict: 'ok', model: 'fenced', operations: 2 });
  const stale = [...released, grant('b', 6, { token: 5 })];
  expect(checkHistory(stale, { model: 'exclusive' }).verdict).toBe('ok');
  expect(checkHistory([busy('a', 0)]).verdict).toBe('ok');
});

test.each([
  [
    'fenced',
    'against the fenced model: operation 1 has no fencing token, ' +
      'which this model requires for every grant',
    grant('a', 0),
  ],
  [
    'fenced',
    'takes 2 permits, which requires the semaphore:N model',
    grant('a', 0, { permits: 2 }),
  ],
  [
    'semaphore:1',
    'takes 2 permits, which is more than the semaphore has',
    grant('a', 0, { permits: 2 }),
  ],
  ['semaphore:2', 'operation 1 uses a shared lock', downgrade('a', 0)],
  ['exclusive', 'operation 1 uses a shared lock', share('a', 0)],
  ['exclusive', 'operation 1: return must be at least 5', grant('a', 5, { return: 3 })],
  ['semaphore:0', 'invalid model "semaphore:0". Valid models: exclusive, fenced', grant('a', 0)],
] as const)('the %s model throws: %s', (model, message, operation) => {
  expect(() => checkHistory([operation], { model })).toThrow(message);
});

test('the permits that 0.8.0 recorded count toward one limit', () => {
  const history = ['smtp#0', 'smtp#1', 'smtp#0'].map((name, at) => {
    return grant('a', 2 * at, { hold: `a.${at + 1}`, names: [name] });
  });
  expect(checkHistory(history.slice(0, 2), { model: 'semaphore:2' }).verdict).toBe('ok');
  expect(checkHistory(history, { model: 'semaphore:2' }).verdict).toBe('illegal');
});

test('names that look like slots are separate semaphores unless recordPeer wrote them', () => {
  const history = [grant('a', 0, { names: ['tenant#1'] }), grant('b', 2, { names: ['tenant#2'] })];
  expect(checkHistory(history, { model: 'semaphore:1' }).verdict).toBe('ok');
});

test.each([
  ['no client holds the lock', [...released, busy('b', 6)], [2]],
  ['a shares "x" with token 5 (operation 1)', [...downgraded, grant('b', 6)], [0, 1, 2]],
])('an illegal verdict says that %s', (text, history, because) => {
  const reason = expect.stringContaining(text);
  expect(checkHistory(history, { strict: true })).toMatchObject({ unplaced: 2, because, reason });
});

const turns = Array.from({ length: 50 }, (_, turn) => [
  grant('a', 4 * turn, { token: turn }),
  release('a', 4 * turn + 2, { return: 4 * turn + 4 }),
]).flat();

test('an illegal verdict shows only the operations that matter', () => {
  const stale = checkHistory([...turns, grant('b', 300, { token: 49 })]);
  expect(stale).toMatchObject({ unplaced: 100, because: [98, 99, 100] });
  const last = [grant('a', 300, { token: 60 }), release('a', 310), grant('b', 304, { token: 61 })];
  expect(checkHistory([...turns, ...last])).toMatchObject({
    holders: [{ client: 'a', names: ['x'], operation: 100 }],
    message: `\
The history violates the fenced model: operation 103 is invalid in every possible ordering
  103: b acquire "x" (304 to 305): ok, token 61
  Reason: the lock was granted, but a holds "x" with token 60 (operation 101)
Operations that show the problem (2):
  101: a acquire "x" (300 to 301): ok, token 60
  103: b acquire "x" (304 to 305): ok, token 61`,
  });
});

test('the verdict is unknown if the search budget runs out', () => {
  const history = [...'abcdefgh'].flatMap((id) => [grant(id, 0, open), release(id, 0)]);
  expect(checkHistory(history).verdict).toBe('ok');
  const reason = expect.stringMatching(/^the search reached its limit/);
  expect(checkHistory(history, { budget: 200 })).toMatchObject({ verdict: 'unknown', reason });
});

test('the reason for a stale token cites the earlier grant, not the grant itself', () => {
  const reason =
    'the fencing token did not increase: a had already acquired "x" with token 5 (operation 1)';
  const history = [...released, grant('b', 6, { ...both, token: 4 })];
  expect(checkHistory(history)).toMatchObject({ reason });
});

test.each([
  [[{ name: 'x', mode: 'shared' as const }], ['x']],
  [
    ['x', 'y'],
    ['y', 'x'],
  ],
])('without a hold ID, the lock on %j is matched with a release of %j', (names, released) => {
  const { verdict } = checkHistory([
    { client: 'a', op: 'acquire', names, call: 0, return: 1, result: 'ok' },
    { client: 'a', op: 'release', names: released, call: 2, return: 3, result: 'ok' },
  ]);
  expect(verdict).toBe('ok');
});

test('without a hold ID, spaces in names do not confuse the locks of two clients', () => {
  const { verdict } = checkHistory([
    { client: 'a', op: 'acquire', names: ['b c'], call: 0, return: 1, result: 'ok' },
    { client: 'a b', op: 'acquire', names: ['c'], call: 2, return: 3, result: 'ok' },
    { client: 'a', op: 'release', names: ['b c'], call: 4, return: 5, result: 'ok' },
    { client: 'd', op: 'acquire', names: ['b c'], call: 6, return: 7, result: 'ok' },
  ]);
  expect(verdict).toBe('ok');
});

test.each([look, downgrade])('a call at the time of a new grant may use the old hold', (use) => {
  const history = [
    grant('a', 0),
    release('a', 4),
    grant('a', 5, { return: 20 }),
    use('a', 5),
    grant('b', 5, { return: 5 }),
    release('b', 10),
  ];
  expect(checkHistory(history).verdict).toBe('ok');
  expect(checkHistory(history.toReversed()).verdict).toBe('ok');
});

test('a history with tokens needs no search, even if clock skew makes everything overlap', () => {
  const history = Array.from({ length: 200 }, (_, at) => [
    grant(`c${at}`, at, { return: at + 100, token: at }),
    release(`c${at}`, at + 1, { return: at + 101 }),
  ]).flat();
  expect(checkHistory(history, { budget: 0 }).verdict).toBe('ok');
  const stale = history.with(0, { ...history[0], token: 1_000 });
  expect(checkHistory(stale, { budget: 1_000 }).verdict).toBe('illegal');
});
