/** Tests individual voter scenarios: limits, YIELD, and the messages that a holder receives. */

import { describe, expect, test } from 'vitest';
import { type Mode, timeMs } from '../../support/protocol.ts';
import { exclusively } from '../../support/samples.ts';
import { now, VoterRig } from './voter-rig.ts';

test('a voter does not resend an unchanged reply', () => {
  const rig = new VoterRig();
  for (const round of [1, 2]) rig.ask(round, { resources: exclusively(`${round}`) });
  rig.commit(1);
  rig.release(1);
  expect(rig.said.map(({ type }) => type)).toEqual(['vote', 'vote']);
});

test.each([
  [true, ['vote', 'vote', 'revoke', 'vote']],
  [false, ['vote', 'vote', 'vote']],
])('a recorded steal revokes the holder only with allowSteal: %s', (allowSteal, expected) => {
  const rig = new VoterRig({}, { allowSteal });
  rig.ask(1, { committed: true });
  rig.ask(2, { patience: 'steal' });
  rig.ask(2, { patience: 'steal', lingers: true });
  expect(rig.said.map(({ type }) => type)).toEqual(expected);
});

test('a voter keeps an entry until `maxHold` has passed on the slowest allowed clock', () => {
  const [maxClockDrift, maxHoldMs] = [0.2, 3_600_000];
  const rig = new VoterRig({}, { maxClockDrift });
  rig.ask(1, { committed: true, maxHoldMs });
  const heldMs = maxHoldMs / (1 - maxClockDrift);
  rig.voter.expire(timeMs(now + heldMs));
  expect(rig.voter.table.size).toBe(1);
  rig.voter.expire(timeMs(now + heldMs + 100));
  expect(rig.voter.table.size).toBe(0);
});

describe('a full voter', () => {
  test('refuses a new round, but never one that is held', () => {
    const rig = new VoterRig({ entriesMax: 2 });
    for (const round of [1, 2, 3, 4]) {
      rig.ask(round, { resources: exclusively(`${round}`), committed: round === 4 });
    }
    expect(rig.said.map(({ type }) => type)).toEqual(['vote', 'vote', 'refuse', 'vote']);
    expect(rig.said[2]).toMatchObject({ reason: 'overloaded' });
  });

  test('accepts a stealing claim beyond waitersMax, but not beyond entriesMax', () => {
    const rig = new VoterRig({ waitersMax: 2, entriesMax: 3 }, { allowSteal: true });
    for (const round of [1, 2, 3]) rig.ask(round);
    for (const round of [4, 5]) rig.ask(round, { patience: 'steal' });
    expect(rig.told('refuse')).toEqual([3, 5]);
  });

  test('keeps the oldest tickets for a name, in whatever order they arrive', () => {
    const rig = new VoterRig({ waitersMax: 3, lookAhead: 0 });
    // The first round has a vote, so it keeps its place.
    for (const round of [50, 40, 30, 60, 20, 35]) rig.ask(round);
    expect(rig.told('refuse')).toEqual([60, 40, 35]);
    // An evicted round with several names leaves all of its queues.
    for (const round of [90, 91]) rig.ask(round, { resources: exclusively('y') });
    rig.ask(92, { resources: exclusively('y', 'z') });
    rig.ask(93, { resources: exclusively('z') });
    rig.ask(10, { resources: exclusively('y') });
    expect(rig.told('refuse')).toEqual([60, 40, 35, 92]);
    expect(rig.kept).toEqual([50, 30, 20, 90, 91, 93, 10]);
  });
});

describe('a YIELD', () => {
  test('does not lose a floor, however few resources are tracked', () => {
    const rig = new VoterRig({ idleResourcesMax: 1 });
    rig.ask(1, { resources: exclusively('v'), ticket: 50 });
    rig.ask(2, { resources: exclusively('w'), ticket: 40 });
    rig.ask(3, { resources: exclusively('v', 'w', 'x'), ticket: 60 });
    rig.release(1);
    rig.release(2);
    rig.ask(4, { resources: exclusively('x'), ticket: 30 });
    expect(rig.told('inquire')).toEqual([3]);
    rig.yield(3);
    expect(rig.lastVote(3)).toMatchObject({ after: ['b/1/4'], floor: 50 });
  });

  test('does not move an entry that is held', () => {
    const rig = new VoterRig();
    for (const round of [1, 2]) rig.ask(round);
    const { generation } = rig.entry(1);
    expect(rig.lastVote(1)).toMatchObject({ generation, after: [] });
    rig.commit(1);
    const before = rig.said.length;
    rig.yield(1);
    expect(rig.said).toHaveLength(before);
    expect(rig.entry(1)).toMatchObject({ generation, answer: 'voted' });
  });
});

describe('the holder of a cacheable lock, behind an undecided round (rule 8.3)', () => {
  /** Round 1 has the vote. Round 2 is held by the votes of other voters. */
  function heldBehindUndecided(mode: Mode): VoterRig {
    const rig = new VoterRig();
    const resources = [{ name: 'x', mode }];
    rig.ask(1, { resources }, 'c');
    rig.ask(2, { resources, committed: true, lingers: true });
    expect(rig.told('contended')).toEqual([]);
    return rig;
  }

  test.each(['exclusive', 'shared'] as const)('gets one CONTENDED if writers wait: %s', (mode) => {
    const rig = heldBehindUndecided(mode);
    for (const round of [3, 4, 5]) {
      rig.ask(round, {}, 'c');
      expect(rig.told('contended')).toEqual([2]);
    }
  });

  test('receives CONTENDED when that round yields its vote', () => {
    const rig = heldBehindUndecided('exclusive');
    rig.yield(1);
    expect(rig.told('contended')).toEqual([2]);
  });
});
