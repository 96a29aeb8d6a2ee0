/** Tests voter selection (rules 13.10, 13.14), and how long a closing peer waits (rule 13.12). */

import { describe, expect, test } from 'vitest';
import { leavesAt } from '../../../src/protocol/discovery/handoff.ts';
import type { Note } from '../../../src/protocol/discovery/report.ts';
import {
  chooseTarget,
  dependsOnOneZone,
  hasTwoCandidates,
  isSettled,
} from '../../../src/protocol/discovery/voter-selection.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';

const leaseMs = 10_000;

/**
 * Parses a peer such as `a:zone=x:draining`, whose ID is a. Earlier letters are older peers, and
 * each peer has its own zone by default.
 */
function peerOf(text: string) {
  const [name = '', ...marks] = text.split(':');
  const mark = (key: string) => marks.find((it) => it.startsWith(`${key}=`))?.split('=')[1];
  const id = peerId(name);
  const note: Note = {
    ...{ id, startedAt: name.charCodeAt(0), zone: mark('zone') ?? name },
    machine: mark('on'),
    address: marks.includes('portless') ? null : name,
    wish: { allowSteal: false, leaseMs: Number(mark('lease') ?? leaseMs), maxClockDrift: 0 },
    phase: (['draining', 'leaving'] as const).find((it) => marks.includes(it)) ?? 'open',
    isCommand: marks.includes('run'),
    dismisses: marks.includes('dismisses'),
  };
  const link = (['down', 'gone'] as const).find((it) => marks.includes(it)) ?? ('up' as const);
  const [hasMoved, isUnreachable] = [marks.includes('moved'), marks.includes('busy')];
  const isProven = !marks.includes('new');
  const isListed = !marks.includes('unlisted');
  const wasVoter = marks.includes('voted');
  const mayEndLockout = marks.includes('untried');
  return { id, note, link, hasMoved, isUnreachable, isProven, isListed, mayEndLockout, wasVoter };
}

function peersOf(text: string) {
  return text.split(' ').filter(Boolean).map(peerOf);
}

function configurationOf(ids: string) {
  const voters = peersOf(ids).map(({ id }) => id);
  const counts = { replicas: voters.length, quorum: Math.floor(voters.length / 2) + 1 };
  return { ...peerOf('a').note.wish, ...counts, voters, addresses: voters, members: true };
}

function candidatesOf(voters: string, members: string, self = 'a') {
  const configuration = configurationOf(voters);
  const { isListed, wasVoter } = peersOf(voters).find(({ id }) => id === self) ?? peerOf(self);
  return {
    self: peerId(self),
    isListed,
    wasVoter,
    configuration,
    voters: peersOf(voters),
    members: peersOf(members),
  };
}

describe('the first linked voter proposes', () => {
  test.each([
    ['nothing for two peers', 'a', 'b', null],
    ['a member that a locked-out peer may reach', 'a', 'b:untried', 'b'],
    ['no unlisted member for a locked-out peer', 'a', 'b:untried:unlisted', null],
    ['no unproven member for a locked-out peer', 'a', 'b:untried:new', null],
    ['three voters for three peers', 'a', 'b c d', 'a b c'],
    ['nothing while both other peers are unproven', 'a', 'b:new c:new', null],
    ['three voters once one other peer is proven', 'a', 'b:new c:new d', 'a b d'],
    ['no growth that gives unlisted peers a quorum', 'a', 'b:unlisted c:unlisted', null],
    ['no growth while it is unlisted itself', 'a:unlisted', 'b c', null],
    ['one successor if most are unlisted', 'a:leaving', 'b:unlisted c:unlisted d', 'd'],
    ['listed peers before older unlisted ones', 'a', 'b:unlisted c d', 'a c d'],
    ['a new instance beside two listed ones', 'a', 'b c:unlisted:new', 'a b c'],
    ['to regrow after it was one of three voters', 'a:unlisted:voted', 'b c', 'a b c'],
    ['to regrow in a rolling update of two', 'a', 'b:unlisted:voted c:unlisted', 'a b c'],
    [
      'an unlisted replacement for a closing voter',
      'a b:unlisted c:leaving',
      'd:unlisted',
      'a b d',
    ],
    ['no move to an unlisted peer in an unused zone', 'a b:zone=a c', 'd:unlisted', null],
    ['nothing for an unproven `lockmesh run`', 'a', 'b c:run:new', null],
    ['three voters with commands that have run for a lease', 'a', 'b:run c:run', 'a b c'],
    ['an unproven command if no other successor exists', 'a:leaving', 'b:run:new', 'b'],
    ['no peer whose address fails the test', 'a:leaving', 'b:busy c', 'c'],
    ['the same voters if one has a new address', 'a b:moved c', 'd', 'a b c'],
    ['nothing for a peer without a port', 'a', 'b c:portless', null],
    ['peers of unused zones first', 'a', 'b:zone=a c d:zone=c e', 'a c e'],
    ['an unproven peer as its own successor', 'a:leaving', 'b:new', 'b'],
    ['no closing peer', 'a:leaving', 'b:draining c', 'c'],
    ['one draining peer if all close', 'a:leaving', 'b:draining c:draining d:draining', 'b'],
    ['nothing while the only voter drains too', 'a:draining', 'b:draining', null],
    ['a draining peer instead of an unlisted pod', 'a:draining:portless', 'b:draining', 'b'],
    ['nothing for an unlisted pod without a successor', 'a:draining:portless', 'b:portless', null],
    ['nothing if all peers have finished their work', 'a:leaving', 'b:leaving', null],
    ['a proven successor before an older unproven one', 'a b c:gone', 'd:new e', 'a b e'],
    ['nothing for a voter whose link has just broken', 'a b c:down', 'd', null],
    ['one voter if no successor exists', 'a b c:gone', '', 'a'],
    ['no unresponsive voter as the only voter', 'a:leaving b:busy c', '', 'c'],
    ['an unresponsive voter if no other stays', 'a:leaving b:busy c:leaving', '', 'b'],
    ['no unlinked peer as the only voter', 'a:leaving b:leaving c:down', 'd', 'd'],
    ['a move to an unused zone', 'a b:zone=a c', 'd:zone=c e', 'a c e'],
    ['unused machines within one zone', 'a:zone=x:on=1', 'b:zone=x:on=1 c:zone=x:on=2 d', 'a c d'],
    ['a move to an unused machine', 'a:zone=x:on=1 b:zone=x:on=1 c', 'd:zone=x:on=2', 'a c d'],
    ['no move between unused machines', 'a:zone=x:on=1 b:zone=x:on=2 c', 'd:zone=x:on=3', null],
    ['unused zones, even on a shared kernel', 'a:on=1', 'b:zone=a:on=1 c:on=1 d:on=1', 'a c d'],
    ['no peer on the machine of a voter without a zone', 'a', 'b:on=a c d', 'a c d'],
    ['no move to an unproven peer, or within a zone', 'a b:zone=a c', 'd:zone=c e:new', null],
  ])('%s', (_what, voters, members, expected) => {
    expect(chooseTarget(candidatesOf(voters, members))?.voters.join(' ') ?? null).toBe(expected);
  });

  test('and no other voter does', () => {
    expect(chooseTarget(candidatesOf('a b c:gone', 'd', 'b'))).toBeNull();
    expect(chooseTarget(candidatesOf('a:gone b c', 'd', 'b'))?.voters).toEqual([...'bcd']);
  });

  test.each([
    ['a b c:lease=500', 'd:lease=500', undefined],
    ['a b:lease=500 c:lease=500', '', 500],
    ['a b:lease=500 c:lease=600', '', undefined],
    ['a:leaving', 'b:lease=500', 500],
  ])('the lease that most voters request: %s, with the members %j', (voters, members, expected) => {
    expect(chooseTarget(candidatesOf(voters, members))?.leaseMs).toBe(expected);
  });
});

test.each([
  ['a b:zone=a c', 'd:zone=c', true],
  ['a b:zone=a c', 'd:new', false],
  ['a b c', '', false],
  ['a', 'b:zone=a', false],
])('the voters %s with the members %j depend on one zone: %s', (voters, members, expected) => {
  expect(dependsOnOneZone(candidatesOf(voters, members))).toBe(expected);
});

test.each([
  ['a', 'b', true],
  ['a', 'b:new', true],
  ['a', '', false],
  ['a', 'b c:new', false],
  ['a b c', '', false],
  ['a b c:gone', '', true],
  ['a:draining', 'b', false],
  ['a', 'b:draining', false],
  ['a', 'b c:portless', true],
  ['a', 'b:run', false],
  ['a:run', 'b', false],
  ['a', 'b c:run', true],
  ['a b c:run', '', true],
])('the voters %s with the members %j are two candidates: %s', (voters, members, expected) => {
  expect(hasTwoCandidates(candidatesOf(voters, members))).toBe(expected);
});

test.each([
  ['a', 'b', true],
  ['a', 'b c:portless d:draining', true],
  ['a', 'b:new c:new', false],
  ['a', 'b c:run:new', true],
  ['a', 'b:busy c', false],
  ['a:draining', 'b', false],
  ['a b c', 'd:busy', true],
  ['a b c:down', 'd', false],
  ['a b:zone=a c', 'd', false],
])('the voters %s with the members %j are settled: %s', (voters, members, expected) => {
  expect(isSettled(candidatesOf(voters, members))).toBe(expected);
});

test.each([
  ['a member that was dismissed', 'b', 'b:dismisses', 0, 0],
  ['a member that was not dismissed', 'b', 'b', 0, 1_000],
  ['one of three voters', 'a b c', 'b c', 0, 11_000],
  ['one of two closing voters', 'a b c', 'b:leaving c', 0, 11_000],
  ['the only voter', 'a', 'b', 0, 11_000],
  ['the only voter, after a new epoch', 'a', 'b', 5_000, 16_000],
  ['the only voter, after a late epoch', 'a', 'b', 15_000, 22_000],
  ['the only voter, while a member drains', 'a', 'b:draining', 0, 11_000],
  ['the last voters', 'a b c', 'b:leaving c:leaving d:portless', 0, 0],
])('leavesAt() returns the exit time of %s', (_who, voters, others, epochAt, expected) => {
  const state = {
    origin: 1,
    epoch: 1,
    configuration: configurationOf(voters),
    ballot: 0,
    target: null,
  };
  const linked = new Map(peersOf(others).map(({ id, note }) => [id, note]));
  const own = {
    self: peerId('a'),
    hasQuorum: true,
    endedAt: 0,
    voteAt: -Infinity,
    successor: 'none',
  } as const;
  expect(leavesAt({ ...own, state, linked, epochAt })).toBe(expected);
});

test('readiness waits until a member is proven, but not until it is listed', () => {
  expect(isSettled(candidatesOf('a', 'b:unlisted:new c:unlisted:new'))).toBe(false);
  expect(isSettled(candidatesOf('a', 'b:unlisted c:unlisted'))).toBe(true);
});
