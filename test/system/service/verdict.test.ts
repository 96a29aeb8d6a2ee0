/** The payment service's check detects each kind of inconsistency in the database. */

import { expect, test } from 'vitest';
import { type Book, findTroubles, type Run } from './verdict.ts';

const run: Run = {
  confirmed: new Set(['p1', 'p2']),
  refused: new Set(['r0']),
  seconds: [100, 101],
};

const first = { id: 'p1', cents: 3, invoice: 'i', request: 'r1', token: 10 };
const second = { id: 'p2', cents: 4, invoice: 'i', request: 'r2', token: 11 };

const good: Book = {
  invoices: [{ id: 'i', paid: 7 }],
  leaders: [
    { event: 'leads', instance: 'a', token: 20 },
    { event: 'stops', instance: 'a', token: 20 },
    { event: 'leads', instance: 'b', token: 21 },
  ],
  payments: [first, second],
  reports: [{ name: 'report@100000' }, { name: 'report@101000' }],
};

test('a run without inconsistencies passes', () => {
  expect(findTroubles(good, run)).toEqual([]);
});

const mistakes: readonly [what: string, change: Partial<Book>, troubles: readonly string[]][] = [
  [
    'a payment is done twice',
    { invoices: [{ id: 'i', paid: 11 }], payments: [first, second, { ...second, token: 12 }] },
    ['p2 was done more than once'],
  ],
  [
    'a confirmed payment is missing',
    { invoices: [{ id: 'i', paid: 3 }], payments: [first] },
    ['p2 was confirmed, but not done'],
  ],
  [
    'a refused request makes a payment',
    { payments: [first, { ...second, request: 'r0' }] },
    ['p2 was done by the refused r0'],
  ],
  [
    'a token decreases',
    { payments: [first, { ...second, token: 9 }] },
    ['p2 wrote to i with token 9 after 10'],
  ],
  [
    'a payment overwrites another one',
    { invoices: [{ id: 'i', paid: 4 }] },
    ['i shows 4 cents, but its payments are 7 cents'],
  ],
  [
    'one occurrence of a job runs twice, and another does not run',
    { reports: [{ name: 'report@100000' }, { name: 'report@100000' }] },
    ['report@100000 was written more than once', 'report@101000 was not written'],
  ],
  [
    'two instances lead at the same time',
    { leaders: good.leaders.filter(({ event }) => event === 'leads') },
    ['b led while a led'],
  ],
  [
    'the token of a leader decreases',
    { leaders: good.leaders.map((row) => (row.instance === 'b' ? { ...row, token: 19 } : row)) },
    ['b led with token 19 after 20'],
  ],
];

test.each(mistakes)('the check fails if %s', (_what, change, troubles) => {
  expect(findTroubles({ ...good, ...change }, run)).toEqual(troubles);
});
