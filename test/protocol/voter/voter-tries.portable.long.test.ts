/** Tests that no non-blocking claim waits for a holder at a voter, and that the check is cheap. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Resource } from '../../../src/protocol/index.ts';
import { type Entry, notice, wasSent } from '../../../src/protocol/voter/entry.ts';
import { WaitGraph } from '../../../src/protocol/voter/wait-graph.ts';
import { exclusively } from '../../support/samples.ts';
import { VoterRig } from './voter-rig.ts';

/** Returns the non-blocking entries that wait for a held round but have not been refused. */
function untold({ voter }: VoterRig): Entry[] {
  return [...voter.sessions.entries()].filter((entry) => {
    const isOpen =
      entry.patience === 'try' && entry.committedAt === null && !wasSent(entry, notice.refuse);
    return isOpen && new WaitGraph().waitsForHolder(entry);
  });
}

const place = fc.nat(100);

const stepOf = (maxLength: number) =>
  fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({
        type: fc.constant('ask' as const),
        resources: fc.uniqueArray(
          fc.record({
            name: fc.constantFrom('v', 'w', 'x'),
            mode: fc.constantFrom<Resource['mode']>('exclusive', 'exclusive', 'shared'),
          }),
          { minLength: 1, maxLength, selector: ({ name }) => name },
        ),
        patience: fc.constantFrom('wait' as const, 'try' as const),
        ticket: fc.integer({ min: 1, max: 1_000 }),
      }),
    },
    { weight: 2, arbitrary: fc.record({ type: fc.constantFrom('commit', 'end', 'yield'), place }) },
  );

type Step = ReturnType<typeof stepOf> extends fc.Arbitrary<infer T> ? T : never;

const anySteps = fc
  .integer({ min: 1, max: 2 })
  .chain((most) => fc.array(stepOf(most), { minLength: 8, maxLength: 40 }));

function take(rig: VoterRig, step: Step): void {
  if ('ticket' in step) {
    rig.ask(rig.next, { ...step, type: 'prepare' });
    return;
  }
  const entries = [...rig.voter.sessions.entries()];
  const entry = entries[step.place % Math.max(1, entries.length)];
  if (entry === undefined) return;
  if (step.type === 'commit') rig.commit(entry.round);
  else if (step.type === 'end') rig[entry.committedAt === null ? 'abort' : 'release'](entry.round);
  else if (wasSent(entry, notice.inquire)) rig.yield(entry.round);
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

test('no non-blocking claim waits behind a holder, after any sequence of messages', () => {
  let refused = 0;
  fc.assert(
    fc.property(anySteps, fc.nat(3), (steps, least) => {
      const rig = new VoterRig({ lookAhead: least + 1 });
      for (const step of steps) {
        take(rig, step);
        expect(untold(rig).map(({ id }) => id)).toEqual([]);
      }
      refused += rig.told('refuse').length;
    }),
    { numRuns: 400 },
  );
  expect(refused).toBeGreaterThan(100);
});
