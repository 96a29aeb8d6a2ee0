/** Tests how a link merges and orders the messages of one turn, and when it sends heartbeats. */

import { expect, test } from 'vitest';
import { Link } from '../../../src/protocol/links/link.ts';
import {
  type Frame,
  generation,
  incarnation,
  leaseTimeMs,
  type Message,
  peerId,
  roundNumber,
  stamp,
} from '../../support/protocol.ts';
import { nowOf, prepareOf } from '../../support/samples.ts';

const round = roundNumber(1);
const token = stamp(5);
const commit: Message = { type: 'commit', round, token };
const release: Message = { type: 'release', round, token };

const prepare = prepareOf(1, { ticket: token, committed: true, maxHoldMs: 100, lingers: true });

function vote(of: number, after: Extract<Message, { type: 'vote' }>['after']): Message {
  return { type: 'vote', round, generation: generation(of), token, after, floor: stamp(1) };
}

function newLink(): Link {
  return new Link(peerId('b'), incarnation(1), nowOf(0));
}

/** Returns the messages that are sent if these are queued in one turn. */
function left(...messages: readonly Message[]): readonly Message[] {
  const link = newLink();
  for (const message of messages) link.queue(message);
  return frameOf(link).messages;
}

function frameOf(link: Link, now = 0): Frame {
  return link.takeFrame(token, nowOf(now + 1));
}

/** Returns PREPAREs for `count` rounds with long names. */
function prepares(count: number): readonly Message[] {
  return Array.from({ length: count }, (_, index) => {
    const name = `${index}`.padEnd(1_000, 'x');
    return { ...prepare, round: roundNumber(index + 1), resources: [{ name, mode: 'exclusive' }] };
  });
}

test('a RELEASE replaces the unsent COMMIT of its round', () => {
  const other: Message = { type: 'abort', round: roundNumber(2) };
  expect(left(commit, other, release)).toEqual([release, other]);
});

test('a RELEASE does not overtake a repeated PREPARE, which would leave an entry behind', () => {
  expect(left(commit, prepare, release)).toEqual([commit, prepare, release]);
});

test('a RELEASE does not overtake a YIELD', () => {
  const given: Message = { type: 'yield', round: roundNumber(2), generation: generation(1) };
  expect(left(commit, given, release)).toEqual([commit, given, release]);
});

test('no echo overtakes an INQUIRE, not even on a full link', () => {
  const link = newLink();
  const hear = (at: number): void =>
    link.receive({ ...frameOf(newLink()), stamp: leaseTimeMs(at) }, nowOf(0), 0);
  const inquire: Message = { type: 'inquire', round, generation: generation(1) };
  hear(10);
  link.queue(inquire);
  hear(20);
  for (const message of [...prepares(100), inquire]) link.queue(message);
  hear(30);
  link.isFull = true;
  expect(frameOf(link)).toMatchObject({ echo: 10, messages: [] });
  link.isFull = false;
  const frames = [frameOf(link), frameOf(link), frameOf(link)];
  expect(frames.map(({ echo, messages }) => [echo, messages.includes(inquire)])).toEqual([
    [10, true],
    [20, true],
    [30, false],
  ]);
});

test('a newer VOTE replaces an unsent one of the same generation', () => {
  const older = vote(1, ['a/1/1' as never]);
  expect(left(older, release, vote(1, []))).toEqual([vote(1, []), release]);
  expect(left(older, vote(2, []))).toEqual([older, vote(2, [])]);
});

test('messages that do not fit in one frame follow in order, ahead of later messages', () => {
  const link = newLink();
  const messages = [...prepares(300), commit];
  for (const message of messages) link.queue(message);
  const frames = [frameOf(link, 0)];
  link.queue(vote(1, []));
  for (let now = 1; link.hasUnsent; now += 1) frames.push(frameOf(link, now));
  expect(frames.length).toBeGreaterThan(2);
  expect(frames.flatMap((frame) => frame.messages)).toEqual([...messages, vote(1, [])]);
  expect(frames.map(({ sequence }) => sequence)).toEqual(frames.map((_, index) => index + 1));
  expect(frames.map(({ stamp: at }) => at)).toEqual(frames.map((_, index) => index + 1));
});

test('a RELEASE replaces a COMMIT in the backlog, but not one that was already sent', () => {
  const link = newLink();
  const last = roundNumber(999);
  const ended: Message = { type: 'release', round: last, token };
  const messages = [commit, ...prepares(300).slice(1)];
  for (const message of [...messages, { ...commit, round: last }]) link.queue(message);
  const { messages: first } = frameOf(link);
  link.queue(release);
  link.queue(ended);
  const rest: Message[] = [];
  while (link.hasUnsent) rest.push(...frameOf(link).messages);
  expect([...first, ...rest]).toEqual([...messages, ended, release]);
});

test('a full link sends empty frames, and keeps its queued messages', () => {
  const link = newLink();
  link.queue(commit);
  link.isFull = true;
  expect(frameOf(link)).toMatchObject({ sequence: 1, messages: [] });
  link.isFull = false;
  expect(frameOf(link)).toMatchObject({ sequence: 2, messages: [commit] });
});

test('an idle link sends a heartbeat every lease/6, or every 3 s if sooner (rule 6.2)', () => {
  expect([600, 18_000, 600_000].map((leaseMs) => newLink().keepAliveAt(leaseMs))).toEqual([
    100, 3_000, 3_000,
  ]);
});

test.each([
  ['waited in the socket', { stamp: 200, echo: 100 }, 4_876],
  ['comes from a slow clock', { stamp: 5_050, echo: 100 }, 0],
  ['comes from a clock that was set forward', { stamp: 90_000, echo: 100 }, 0],
  ['was sent after a pause of both clocks', { stamp: 200, echo: 5_099 }, 0],
])('transitMs() is a lower bound for a frame that %s (rule 14.8)', (_, { stamp, echo }, ms) => {
  const [link, frame] = [newLink(), frameOf(newLink())];
  link.receive({ ...frame, stamp: leaseTimeMs(100) }, nowOf(100), 0.01);
  link.receive(
    { ...frame, stamp: leaseTimeMs(stamp), echo: leaseTimeMs(echo) },
    nowOf(5_100),
    0.01,
  );
  expect(Math.max(0, link.transitMs(5_100))).toBe(ms);
});
