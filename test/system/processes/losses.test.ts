/** A lost lock is a failure if the holder and a quorum of voters were healthy before the loss. */

import { expect, test } from 'vitest';
import { describeLoss, excuseOf, heldThrough, type Timeline } from './losses.ts';

const loss = { holder: 'a', names: ['x'], heldMs: 700, at: 10_000 };
const quiet = { voters: ['a', 'b', 'c'], lease: 1_000, faults: [], stalls: [], absences: [] };

const fault = (hit: string, from = 9_200, to = Infinity) => {
  return { what: `${hit} fails`, hits: [hit], from, to };
};
const stall = (process: string, ms: number, to = 9_900) => ({ process, from: to - ms, to });
const absence = (voter: string, from: number, to: number, peer = 'a') => ({
  peer,
  voter,
  from,
  to,
});
const factsOf = (some: Partial<Timeline>) => ({ ...quiet, losses: [], ...some });

/** Voter c has failed, so the verdict depends on a and b. */
const withoutC = ({ faults = [], ...more }: Partial<Timeline>) => {
  return factsOf({ faults: [fault('c'), ...faults], ...more });
};

test.each<[string, Partial<Timeline>, ReturnType<typeof excuseOf>]>([
  ['no other fault', {}, 'nothing'],
  ['a fault of the holder', { faults: [fault('a')] }, 'faults'],
  ['a fault of a second voter', { faults: [fault('b')] }, 'faults'],
  ['a fault of a member', { faults: [fault('m')] }, 'nothing'],
  ['blocked traffic to the second voter', { faults: [fault('a>b')] }, 'faults'],
  ['blocked traffic from the second voter', { faults: [fault('b>a')] }, 'faults'],
  ['blocked traffic between other peers', { faults: [fault('b>c'), fault('m>b')] }, 'nothing'],
  ['a fault that ended 1.2 leases before', { faults: [fault('b', 0, 8_800)] }, 'faults'],
  ['a fault that ended 1.3 leases before', { faults: [fault('b', 0, 8_700)] }, 'nothing'],
  ['a fault after the loss', { faults: [fault('b', 10_001)] }, 'nothing'],
  [
    'a restarted voter that resumed voting only recently',
    { faults: [fault('b', 5_000, 6_000)], absences: [absence('b', 5_001, 9_000)] },
    'faults',
  ],
  [
    'a restarted voter that votes again',
    { faults: [fault('b', 5_000, 6_000)], absences: [absence('b', 5_001, 8_000)] },
    'nothing',
  ],
  [
    'a voter that only another peer saw as absent',
    { faults: [fault('b', 5_000, 6_000)], absences: [absence('b', 5_001, 9_000, 'm')] },
    'nothing',
  ],
  ['a link that broke without a cause', { absences: [absence('b', 9_000, Infinity)] }, 'nothing'],
  [
    'a link that a stall broke',
    { stalls: [stall('b', 1_100, 8_000)], absences: [absence('b', 7_900, 9_000)] },
    'stalls',
  ],
  ['a long stall of the holder', { stalls: [stall('a', 500)] }, 'stalls'],
  ['a long stall of the second voter', { stalls: [stall('b', 500)] }, 'stalls'],
  ['a long stall of the proxies', { stalls: [stall('parent', 500)] }, 'stalls'],
  ['a long stall of a member', { stalls: [stall('m', 500)] }, 'nothing'],
  ['a long stall long ago', { stalls: [stall('a', 500, 8_000)] }, 'nothing'],
  ['a short stall', { stalls: [stall('a', 499)] }, 'nothing'],
  [
    'short stalls that add up on one round trip',
    { stalls: [stall('a', 150), stall('a', 150, 9_500), stall('parent', 100), stall('b', 100)] },
    'stalls',
  ],
  [
    'many short stalls, with turns between them',
    { stalls: [9_000, 9_200, 9_400, 9_600, 9_800].map((to) => stall('a', 150, to)) },
    'nothing',
  ],
])('with one of three voters down, a loss gets the right verdict given %s', (_, more, excuse) => {
  expect(excuseOf(loss, withoutC(more))).toBe(excuse);
});

test.each([
  ['a', 'abc', '', 'nothing'],
  ['m', 'abc', 'c', 'nothing'],
  ['m', 'abc', 'bc', 'faults'],
  ['m', 'abc', 'm', 'faults'],
  ['a', 'abcde', 'de', 'nothing'],
  ['a', 'abcde', 'cde', 'faults'],
  ['a', 'abcd', 'cd', 'faults'],
])('the holder %s, with voters %s and faults of "%s", is excused by %s', (...row) => {
  const [holder, voters, failed, excuse] = row;
  const facts = {
    ...factsOf({ faults: [...failed].map((each) => fault(each)) }),
    voters: [...voters],
  };
  expect(excuseOf({ ...loss, holder }, facts)).toBe(excuse);
});

test('the description names the lock, the holder and the recent faults', () => {
  expect(describeLoss(loss, withoutC({ faults: [fault('b', 0, 1)] }))).toBe(
    'a lost "x" after 700 ms. Faults: c fails, from 800 ms before',
  );
});

test('a lock is held through a fault if held until it ends, and for a lease from its start', () => {
  const faults = [
    fault('a', 50, 60),
    fault('b', 200, 300),
    fault('c', 200, 2_500),
    fault('m', 1_500, 1_600),
  ];
  expect(heldThrough([{ from: 100, to: 2_000 }], factsOf({ faults }))).toEqual([faults[1]]);
});
