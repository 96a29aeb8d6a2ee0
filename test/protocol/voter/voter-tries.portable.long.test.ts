/** Tests that no non-blocking claim waits for a holder at a voter, and that the check is cheap. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { conflicts, downgradeToShared } from '../../../src/protocol/model/resources.ts';
import {
  type Entry,
  isHeld,
  notice,
  sortedByPosition,
  wasSent,
} from '../../../src/protocol/voter/entry.ts';
import type { Resource } from '../../support/protocol.ts';
import { exclusively, type Terms } from '../../support/samples.ts';
import { type Said, VoterRig } from './voter-rig.ts';

/** Returns the entries that wait for a held round, by comparing all pairs. */
function waitingForHolder({ voter }: VoterRig): Entry[] {
  const blocking: Entry[] = [];
  for (const entry of sortedByPosition([...voter.sessions.entries()])) {
    const waits = blocking.some((other) => conflicts(other.resources, entry.resources));
    if (waits || isHeld(entry)) blocking.push(entry);
  }
  return blocking.filter((entry) => entry.committedAt === null);
}

/** Returns the non-blocking entries that wait for a held round but have not been refused. */
function untold(rig: VoterRig): Entry[] {
  return waitingForHolder(rig).filter(
    (entry) => entry.patience === 'try' && !wasSent(entry, notice.refuse),
  );
}

/** A voter that checks each refusal at the moment when it is sent. */
class CheckedRig extends VoterRig {
  protected override onSaid(said: Said): void {
    if (said.type !== 'refuse') return;
    expect(waitingForHolder(this).map(({ round }) => round)).toContain(said.round);
  }
}

const shared = (name: string): Resource => ({ name, mode: 'shared' });

const place = fc.nat(100);
const changes = ['commit', 'end', 'yield', 'share', 'cache', 'repeat'] as const;

const stepOf = (maxLength: number) =>
  fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({
        type: fc.constant('ask' as const),
        resources: fc.uniqueArray(
          fc.record({
            name: fc.constantFrom('v', 'w', 'x', 'y', 'z'),
            mode: fc.constantFrom<Resource['mode']>('exclusive', 'shared'),
          }),
          { minLength: 1, maxLength, selector: ({ name }) => name },
        ),
        patience: fc.constantFrom('wait' as const, 'try' as const),
        ticket: fc.integer({ min: 1, max: 1_000 }),
        lingers: fc.boolean(),
        peer: fc.constantFrom('b' as const, 'c' as const),
      }),
    },
    { weight: 2, arbitrary: fc.record({ type: fc.constantFrom(...changes), place }) },
  );

type Step = ReturnType<typeof stepOf> extends fc.Arbitrary<infer T> ? T : never;

const anySteps = fc
  .integer({ min: 1, max: 3 })
  .chain((most) => fc.array(stepOf(most), { minLength: 8, maxLength: 80, size: 'max' }));

function take(rig: VoterRig, step: Step): void {
  if ('ticket' in step) {
    const { peer, ...terms } = step;
    rig.ask(rig.next, { ...terms, type: 'prepare' }, peer);
    return;
  }
  const entries = [...rig.voter.sessions.entries()];
  const entry = entries[step.place % Math.max(1, entries.length)];
  if (entry === undefined) return;
  const { mayBeCached, patience, resources, round, ticket } = entry;
  const committed = entry.committedAt !== null;
  const repeat = (terms: Terms): void => {
    const same = { committed, lingers: mayBeCached, patience, resources, ticket };
    rig.ask(round, { ...same, ...terms }, entry.peer === 'b' ? 'b' : 'c');
  };
  if (step.type === 'commit') rig.commit(round);
  else if (step.type === 'end') rig[committed ? 'release' : 'abort'](round);
  else if (step.type === 'share') repeat({ resources: downgradeToShared(resources) });
  else if (step.type === 'cache') repeat({ lingers: !mayBeCached });
  else if (step.type === 'repeat') repeat({});
  else if (wasSent(entry, notice.inquire)) rig.yield(round);
}

test('a non-blocking claim is refused when a round ahead of it yields to a held round', () => {
  const rig = new VoterRig({ lookAhead: 1 });
  rig.ask(1, { resources: exclusively('v', 'w'), ticket: 50 });
  rig.ask(2, { resources: exclusively('v'), ticket: 20 });
  expect(wasSent(rig.entry(1), notice.inquire)).toBe(true);
  // Rounds 3 and 4 get no vote, because they are behind an inquired round.
  rig.ask(3, { resources: exclusively('w'), ticket: 60 });
  rig.ask(4, { resources: exclusively('w'), patience: 'try', ticket: 70 });
  rig.commit(2);
  // Round 5 takes the last position on v that gets a vote.
  rig.ask(5, { resources: exclusively('v'), ticket: 30 });
  expect(wasSent(rig.entry(4), notice.refuse)).toBe(false);
  rig.yield(1);
  expect(rig.told('refuse')).toContain(4);
});

test('a non-blocking claim that waits for the state file is refused when a holder arrives', () => {
  const rig = new VoterRig({}, { durableMark: true });
  rig.ask(1, { patience: 'try', token: 2 ** 50 });
  expect(rig.told('queued')).toEqual([1]);
  rig.ask(2, { committed: true }, 'c');
  expect(rig.told('refuse')).toEqual([1]);
});

test('a non-blocking reader is refused when a writer in the middle of the queue commits', () => {
  const rig = new VoterRig();
  rig.ask(1, { ticket: 10 });
  for (const round of [2, 3, 4]) rig.ask(round, { ticket: 10 * round }, 'c');
  rig.ask(5, { resources: [shared('x')], patience: 'try', ticket: 50 });
  rig.abort(2);
  expect(rig.told('refuse')).toEqual([]);
  rig.commit(3);
  expect(rig.told('refuse')).toEqual([5]);
});

describe('A name stops being busy if the path to the holder breaks, because', () => {
  /** Round 3 waits for round 2, which waits for the holder, round 1. */
  function chainOf(peer: 'b' | 'c'): VoterRig {
    const rig = new VoterRig();
    rig.ask(1, { resources: exclusively('v'), committed: true, ticket: 10 });
    rig.ask(2, { resources: [shared('v'), ...exclusively('w')], ticket: 50 }, peer);
    rig.ask(3, { resources: exclusively('w', 'x'), lingers: true, ticket: 60 }, peer);
    expect(isBusy(rig)).toBe(true);
    return rig;
  }

  function isBusy(rig: VoterRig): boolean {
    const round = rig.next;
    rig.ask(round, { resources: exclusively('x'), patience: 'try', ticket: 100 + round }, 'c');
    return rig.told('refuse').includes(round);
  }

  test('a waiter yields', () => {
    const rig = chainOf('b');
    rig.ask(rig.next, { resources: exclusively('v'), ticket: 20 }, 'c');
    rig.yield(2);
    expect(isBusy(rig)).toBe(false);
  });

  test('a cacheable waiter is granted by other voters', () => {
    const rig = chainOf('c');
    rig.commit(3);
    expect(isBusy(rig)).toBe(false);
  });

  test('the holder downgrades', () => {
    const rig = chainOf('c');
    rig.ask(1, { resources: [shared('v')], committed: true, ticket: 10 });
    expect(isBusy(rig)).toBe(false);
  });
});

test('a grant reads only the non-blocking claims for its own name, among 1,000 names', () => {
  const rig = new VoterRig();
  for (let round = 1; round <= 4_000; round += 1) {
    rig.ask(round, { resources: exclusively(`job:${round % 1_000}`), patience: 'try' });
  }
  const looks = rig.looksOf(() => {
    for (let round = 1; round <= 1_000; round += 1) rig.commit(round);
  });
  expect(rig.told('refuse')).toHaveLength(3_000);
  expect(looks).toBeLessThan(1_000 * 300);
});

test('1,000 non-blocking claims for one name take few reads each, in any ticket order', () => {
  const rig = new VoterRig();
  for (let turn = 0; turn < 1_000; turn += 1) {
    rig.ask(rig.next, { patience: 'try', ticket: 10_000 - turn });
  }
  expect(rig.looks).toBeLessThan(1_000 * 200);
  for (let turn = 0; turn < 1_000; turn += 1) {
    rig.ask(rig.next, { patience: 'try', ticket: 20_000 + turn });
  }
  expect(rig.looks).toBeLessThan(2_000 * 200);
});

describe.each<[string, (row: number) => readonly Resource[]]>([
  ['one name', () => exclusively('x')],
  ['one name, mostly shared', (row) => (row % 50 === 49 ? exclusively('x') : [shared('x')])],
  ['the same two names', () => exclusively('x', 'y')],
  ['two names of their own', (row) => exclusively(`from:${row}`, `to:${row}`)],
  ['a row and a shared name', (row) => [...exclusively(`row:${row}`), shared('x')]],
  ['a row and an exclusive name', (row) => exclusively(`row:${row}`, 'x')],
  ['a row and the next row', (row) => exclusively(`row:${row}`, `row:${row + 1}`)],
  ['five adjacent rows', (row) => exclusively(...[0, 1, 2, 3, 4].map((by) => `row:${row + by}`))],
])('The reads per claim do not grow when two peers ask for %s', (_, resourcesOf) => {
  /** Lets both peers ask for every row, and then grants or withdraws each claim that is left. */
  function looksPerRow(rows: number, waitEvery: number, isGranted: boolean): number {
    const rig = new VoterRig();
    for (const peer of ['b', 'c'] as const) {
      for (let row = 0; row < rows; row += 1) {
        const patience = (row + 1) % waitEvery === 0 ? 'wait' : 'try';
        const ticket = 10 + 2 * row + (peer === 'b' ? 0 : 1);
        rig.ask(rig.next, { patience, resources: resourcesOf(row), ticket }, peer);
      }
    }
    const entries = [...rig.voter.sessions.entries()];
    for (const entry of entries) {
      if (isGranted && entry.isKept && entry.answer === 'voted') rig.commit(entry.round);
    }
    expect(rig.told('refuse').length > 0).toBe(isGranted);
    for (const { committedAt, round } of entries) {
      rig[committedAt === null ? 'abort' : 'release'](round);
    }
    return rig.looks / rows;
  }

  test.each([
    ['without waiting, and get the locks', Infinity, true],
    ['without waiting, and withdraw', Infinity, false],
    ['among waiters, and get the locks', 3, true],
  ])('%s', (_, waitEvery, isGranted) => {
    const few = looksPerRow(200, waitEvery, isGranted);
    expect(looksPerRow(800, waitEvery, isGranted)).toBeLessThan(1.5 * few);
  });
});

test('1,000 claims behind a chain of 1,000 waiters take few reads each', () => {
  const rig = new VoterRig();
  rig.ask(1, { resources: exclusively('row:0'), committed: true }, 'c');
  for (let row = 0; row < 1_000; row += 1) {
    rig.ask(rig.next, { resources: exclusively(`row:${row}`, `row:${row + 1}`) });
  }
  const looks = rig.looksOf(() => {
    for (let row = 0; row < 1_000; row += 1) {
      rig.ask(rig.next, { resources: exclusively(`row:${row}`), patience: 'try' });
    }
  });
  expect(rig.told('refuse')).toHaveLength(1_000);
  expect(looks).toBeLessThan(1_000 * 100);
});

test('1,000 writers take few reads each if only the last of 1,000 readers is a holder', () => {
  const rig = new VoterRig();
  for (let row = 1; row <= 1_000; row += 1) rig.ask(row, { resources: [shared('x')] });
  rig.commit(1_000);
  const looks = rig.looksOf(() => {
    for (let row = 0; row < 1_000; row += 1) rig.ask(rig.next, { patience: 'try' });
  });
  expect(rig.told('refuse')).toHaveLength(1_000);
  expect(looks).toBeLessThan(1_000 * 300);
});

test('a claim is refused exactly if it waits for a holder, after any sequence of messages', () => {
  let refused = 0;
  fc.assert(
    fc.property(anySteps, fc.nat(3), (steps, least) => {
      const rig = new CheckedRig({ lookAhead: least + 1 });
      for (const step of steps) {
        take(rig, step);
        expect(untold(rig).map(({ id }) => id)).toEqual([]);
      }
      refused += rig.told('refuse').length;
    }),
    { numRuns: 1_000 },
  );
  expect(refused).toBeGreaterThan(100);
});
