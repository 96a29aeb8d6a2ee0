/** Tests LIVE, which lists a coordinator's live rounds. A long list takes several messages. */

import { afterEach, expect, test, vi } from 'vitest';
import { Table } from '../../../src/protocol/collections/table.ts';
import { liveOf } from '../../../src/protocol/coordinator/rounds.ts';
import type { Voter } from '../../../src/protocol/voter/voter.ts';
import { type Message, roundNumber } from '../../support/protocol.ts';
import { exclusively } from '../../support/samples.ts';
import { now, senderOf, VoterRig } from '../voter/voter-rig.ts';

const from = senderOf('b');

/** Returns a voter that has these rounds, each on a different name. */
function voterWith(rounds: readonly number[]): Voter {
  const rig = new VoterRig();
  for (const round of rounds) {
    rig.ask(round, { resources: exclusively(`${round}`), committed: true });
  }
  return rig.voter;
}

function keptBy(voter: Voter): readonly number[] {
  return [...voter.sessions.entries()].map(({ round }) => round).sort((one, other) => one - other);
}

afterEach(() => {
  vi.restoreAllMocks();
});

test('LIVE ends the rounds in its range that it omits, in whatever order they arrived', () => {
  const voter = voterWith([7, 3, 5, 1, 9]);
  const rounds = [3, 9].map(roundNumber);
  voter.onLive(from, { type: 'live', first: roundNumber(2), last: roundNumber(9), rounds }, now);
  expect(keptBy(voter)).toEqual([1, 3, 9]);
});

test('the parts of a LIVE cover each round number once, and list every live round', () => {
  const numbers = Array.from({ length: 25_000 }, (_, index) => roundNumber(2 * index + 1));
  const parts = liveOf(numbers, 60_000);
  expect(parts.flatMap(({ rounds }) => rounds)).toEqual(numbers);
  const firsts = parts.map(({ first }) => first);
  expect(firsts).toEqual([1, ...parts.slice(0, -1).map(({ last }) => last + 1)]);
  expect(parts.at(-1)?.last).toBe(60_000);
});

test('a voter iterates over its entries only once for all parts of a LIVE', () => {
  const rounds = Array.from({ length: 500 }, (_, index) => index + 1);
  const voter = voterWith(rounds);
  const walks = [vi.spyOn(Table.prototype, 'keys'), vi.spyOn(Table.prototype, 'values')];
  for (const round of rounds.map(roundNumber)) {
    const live: Message = { type: 'live', first: round, last: round, rounds: [round] };
    voter.onLive(from, live, now);
  }
  expect(walks.flatMap((walk) => walk.mock.calls)).toHaveLength(1);
  expect(keptBy(voter)).toEqual(rounds);
});
