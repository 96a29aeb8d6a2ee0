/** A channel parses only messages within its limits, and keeps working after it drops one. */

import { expect, onTestFinished, test, vi } from 'vitest';
import { observerMark } from '../../../src/peer/connections/observer-gate.ts';
import { Channel, messageBytesMax, valuesMax } from '../../../src/tools/observer/channel.ts';

const isAnything = (_: unknown): _ is unknown => true;
const answerOf = (value: string, id = 1): string => `{"id":${id},"value":${value},"at":0}`;
const listOf = (item: string, count: number): string => `[${`${item},`.repeat(count - 1)}${item}]`;
const claimsOf = (names: string): string => {
  return `{"id":1,"question":{"type":"claims","names":${names}}}`;
};

function channelOfLink() {
  const [answer, onMalformed, send] = [vi.fn(async () => true), vi.fn(), vi.fn()];
  const runtime = { monotonic: () => 0, wall: () => 0, setTimer: () => ({ cancel() {} }) };
  const limits = { partBytes: 32 * 1024, receivedBytesMax: messageBytesMax, queriesMax: 8 };
  const channel = new Channel({ ...limits, runtime, answer, onMalformed, send });
  const parse = vi.spyOn(JSON, 'parse');
  onTestFinished(() => parse.mockRestore());
  /** Returns the number of parts. */
  const receive = (text: string, partBytes = limits.partBytes): number => {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += partBytes) {
      const head = Buffer.of(observerMark, Number(at + partBytes >= bytes.length));
      channel.receive(Buffer.concat([head, bytes.subarray(at, at + partBytes)]));
    }
    return Math.ceil(bytes.length / partBytes);
  };
  const ask = () => channel.ask({ type: 'own' }, isAnything, 1_000);
  return { answer, ask, onMalformed, parse, receive, send };
}

test.each([
  ['brackets', '['.repeat(50_000) + ']'.repeat(50_000), 1],
  ['a long query', `{"id":1,"question":{"type":"own","x":"${'x'.repeat(50_000)}"}}`, 1],
  ['a query for too many claims', claimsOf(listOf('"x"', 20_000)), 1],
  ['a response to no pending query', answerOf(listOf('1', 50_000), 7), 0],
])('%s: acknowledged but not parsed, and the next message is read', async (_, text, faults) => {
  const { ask, onMalformed, parse, receive, send } = channelOfLink();
  const parts = receive(text);
  expect([send, parse, onMalformed].map(({ mock }) => mock.calls.length)).toEqual([
    parts,
    0,
    faults,
  ]);
  const asking = ask();
  receive(answerOf('true'));
  expect(await asking).toMatchObject({ value: true });
});

test.each([
  ['is too deep', '['.repeat(40) + ']'.repeat(40)],
  ['has too many values', listOf('1', valuesMax)],
  ['is all empty objects', listOf('{}', 20_000)],
  ['has too many distinct keys', `[${Array.from({ length: 3_000 }, (_, at) => `{"k${at}":0}`)}]`],
  [
    'has many wide objects',
    listOf(`{${Array.from({ length: 40 }, (_, at) => `"k${at}":0`)}}`, 500),
  ],
  ['has many numbers as keys', listOf('{"34":0}'.padEnd(20), 17_000)],
  ['hides brackets behind an escaped backslash', `["\\\\",${'['.repeat(40)}${']'.repeat(41)}`],
])('a response that %s fails its query, and is not parsed', async (_, value) => {
  const { ask, parse, receive } = channelOfLink();
  const asking = ask();
  receive(answerOf(value));
  expect([await asking, parse.mock.calls.length]).toEqual(['declined', 0]);
});

test('a query accepts only one response, even if that response is malformed', async () => {
  const { ask, parse, receive } = channelOfLink();
  const asking = ask();
  receive(answerOf('nonsense'));
  receive(answerOf('true'));
  expect([await asking, parse.mock.calls.length]).toEqual(['malformed', 1]);
});

test('a message in one-byte parts is dropped', () => {
  const { answer, receive } = channelOfLink();
  receive('{"id":1,"question":{"type":"own"}}', 1);
  expect(answer).not.toHaveBeenCalled();
});

test.each([16, 32])('names with any characters arrive intact in parts of %i KiB', async (size) => {
  const { answer, ask, receive } = channelOfLink();
  const names = Array.from({ length: 10_000 }, (_, at) => `${at}\\"${'[{,'.repeat(2)}é\\`);
  const asking = ask();
  receive(answerOf(JSON.stringify(names)), size * 1024);
  receive(claimsOf(JSON.stringify(names)), size * 1024);
  const arrived = [await asking, answer.mock.calls].map((each) => JSON.stringify(each));
  expect(arrived.map((text) => text.includes(JSON.stringify(names)))).toEqual([true, true]);
});
