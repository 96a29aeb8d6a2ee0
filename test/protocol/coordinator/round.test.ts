/** Tests vote counting. Every combination of three votes is compared with a naive count. */

import { describe, expect, test } from 'vitest';
import {
  type CastVote,
  isAnswered,
  isUnconditional,
  mergedVote,
  type Round,
  refusal,
  tally,
  type VoterReply,
  withoutPending,
} from '../../../src/protocol/coordinator/round.ts';
import type { Group } from '../../../src/protocol/model/groups.ts';
import {
  generation,
  incarnation,
  peerId,
  roundId,
  roundNumber,
  sessionNumber,
  stamp,
} from '../../../src/protocol/model/ids.ts';
import { roundOf } from '../../support/samples.ts';

const token = stamp(100);
const other = roundId(peerId('c'), incarnation(1), roundNumber(1));

function vote(changes: Partial<CastVote> = {}): CastVote {
  return {
    incarnation: incarnation(1),
    session: sessionNumber(1),
    generation: generation(1),
    token,
    pending: [],
    floor: stamp(99),
    ...changes,
  };
}

/** The states of a vote that affect the count. */
const votes = {
  none: null,
  waits: vote({ pending: [other] }),
  'other token': vote({ token: stamp(101) }),
  lapsed: vote({ session: sessionNumber(2) }),
  'floor too high': vote({ floor: stamp(101) }),
  'floor equal': vote({ floor: token }),
  good: vote(),
};

type Case = keyof typeof votes;

const cases = Object.keys(votes) as Case[];

function reply(changes: Partial<VoterReply> = {}): VoterReply {
  return {
    answer: 'voted',
    current: true,
    vote: null,
    yielded: generation(0),
    ahead: 0,
    holders: [],
    ...changes,
  };
}

function all(quorum: number): readonly Group[] {
  return [{ mask: 0b111, indexes: [0, 1, 2], quorum }];
}

function roundWith(replies: readonly VoterReply[], groups: readonly Group[] = all(2)): Round {
  const voters = { groups, indexes: [...replies.keys()] };
  return roundOf(1, { voters, token, replies: [...replies] });
}

const counts = (_: number, { session }: CastVote): boolean => session === 1;

/** A literal implementation of rules 5.2 and 5.3. */
function expected(states: readonly Case[], quorum: number): string {
  const effective = states.filter((state) => state === 'good' || state.startsWith('floor'));
  if (states.filter((state) => state === 'good').length >= quorum) return 'granted';
  if (effective.length >= quorum) return 'token-too-low';
  const lapsed = states.filter((state) => state === 'lapsed');
  return effective.length + lapsed.length >= quorum ? 'stale' : 'short';
}

describe('tally()', () => {
  test.each([1, 2, 3])('matches a naive count of any three votes: quorum %i', (quorum) => {
    for (const a of cases) {
      for (const b of cases) {
        for (const c of cases) {
          const states = [a, b, c];
          const replies = states.map((state) => reply({ vote: votes[state] }));
          const result = tally(roundWith(replies, all(quorum)), counts);
          expect(result, states.join(', ')).toBe(expected(states, quorum));
        }
      }
    }
  });
});

describe('withoutPending()', () => {
  const another = roundId(peerId('b'), incarnation(1), roundNumber(9));
  const waiting = vote({ pending: [other, another] });

  test('makes a vote unconditional once all listed rounds end, and raises its floor', () => {
    const once = withoutPending(waiting, other, stamp(500));
    expect(isUnconditional(once)).toBe(false);
    const twice = withoutPending(once, another, stamp(300));
    expect(isUnconditional(twice)).toBe(true);
    expect(twice.floor).toBe(500);
  });

  test('keeps the floor if the round was never held, and does not mutate the vote', () => {
    expect(withoutPending(waiting, other, null).floor).toBe(waiting.floor);
    expect(waiting.pending.length).toBe(2);
  });
});

test('refusal() and isAnswered() count the replies on current links', () => {
  const busy = reply({ answer: 'busy' });
  const full = reply({ answer: 'overloaded' });
  const late = reply({ answer: 'queued', current: false });
  expect(refusal(roundWith([busy, full, late]))).toBe('busy');
  expect(refusal(roundWith([full, full, late]))).toBe('overloaded');
  expect(refusal(roundWith([busy, late, late]))).toBeNull();
  // An `overloaded` refusal does not count as a reply.
  expect(isAnswered(roundWith([busy, full, late], all(1)))).toBe(true);
  expect(isAnswered(roundWith([busy, full, late]))).toBe(false);
});

describe('with two groups that share one voter', () => {
  const two: readonly Group[] = [
    { mask: 0b00111, indexes: [0, 1, 2], quorum: 2 },
    { mask: 0b11100, indexes: [2, 3, 4], quorum: 2 },
  ];
  const good = reply({ vote: vote() });
  const high = reply({ vote: vote({ floor: token }) });
  const busy = reply({ answer: 'busy' });
  const none = reply({ current: false });

  test.each([
    ['a quorum in each group grants', [good, none, good, good, none], 'granted'],
    ['the shared vote counts in both groups', [none, good, good, none, good], 'granted'],
    ['a quorum in only one group is not enough', [good, good, good, none, none], 'short'],
    ['a majority of all voters is not enough', [good, good, none, good, none], 'short'],
    ['the token is too low for one group', [good, good, none, good, high], 'token-too-low'],
  ])('%s', (_, replies, result) => {
    expect(tally(roundWith(replies, two), counts)).toBe(result);
  });

  test('a refusal by one group refuses the round', () => {
    expect(refusal(roundWith([busy, none, none, busy, none], two))).toBeNull();
    expect(refusal(roundWith([good, good, good, busy, busy], two))).toBe('busy');
  });

  test('a quorum must reply in each group', () => {
    expect(isAnswered(roundWith([good, good, good, none, none], two))).toBe(false);
    expect(isAnswered(roundWith([good, none, busy, good, none], two))).toBe(true);
  });
});

test('mergedVote() does not wait again for an ended round within one generation', () => {
  const cast = vote({ pending: [other], floor: stamp(5) });
  const before = vote({ pending: [], floor: stamp(9) });
  expect(mergedVote(cast, before)).toEqual(vote({ pending: [], floor: stamp(9) }));
  expect(mergedVote(cast, vote({ generation: generation(2) }))).toBe(cast);
  expect(mergedVote(cast, vote({ session: sessionNumber(2) }))).toBe(cast);
  expect(mergedVote(cast, null)).toBe(cast);
});
