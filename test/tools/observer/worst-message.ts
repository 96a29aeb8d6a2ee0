/** Prints the cost of the worst messages that a channel accepts, each in its own process. */

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { observerMark } from '../../../src/peer/connections/observer-gate.ts';
import { Channel, messageBytesMax, valuesMax } from '../../../src/tools/observer/channel.ts';

const most = valuesMax - 10;
const keyOf = (at: number): string => `"k${at.toString(36)}"`;
const objectOf = (length: number, layout: number, valueAt: (key: number) => string): string => {
  return `{${Array.from({ length }, (_, key) => `${keyOf(layout * 100 + key)}:${valueAt(key)}`)}}`;
};
const answer = ['{"id":1,"value":[', '],"at":0}'] as const;
const question = ['{"id":1,"question":{"type":"claims","names":[', ']}}'] as const;

/** For each message: its prefix, its suffix, its item count, and a function that builds an item. */
const messages: Record<string, readonly [string, string, number, (at: number) => string]> = {
  'question with long names': [...question, 10_000, (at) => `"${`€${at}`.padEnd(1_660)}"`],
  'answer of long texts': [...answer, 10_000, (at) => `"${`€${at}`.padEnd(1_660)}"`],
  'answer of short texts': [...answer, most, keyOf],
  'answer of empty objects': [...answer, most / 2, () => '{}'.padEnd(15)],
  'answer of sparse objects': [...answer, 16_000, () => '{"34":0.5}'.padEnd(15)],
  'answer of wide objects': [...answer, 160, (at) => objectOf(100, at, () => '0')],
  'answer of objects whose fields change type': [
    ...answer,
    Math.floor(most / 33),
    (at) => objectOf(32, at % 60, (key) => (key < at / 60 ? '0.5' : '0')),
  ],
};

async function measure(name: string): Promise<void> {
  const [start, end, count, itemOf] = messages[name] ?? ['', '', 0, String];
  const bytes = Buffer.alloc(messageBytesMax);
  let length = bytes.write(start);
  for (let at = 0; at < count; at++) length += bytes.write((at ? ',' : '') + itemOf(at), length);
  length += bytes.write(end, length);
  const channel = new Channel({
    runtime: { monotonic: () => 0, wall: () => 0, setTimer: () => ({ cancel() {} }) },
    partBytes: 32_768,
    receivedBytesMax: messageBytesMax,
    queriesMax: 1,
    send() {},
    answer: async () => true,
    onMalformed: () => console.log('malformed'),
  });
  void channel
    .ask({ type: 'own' }, (_): _ is unknown => true, 1)
    .then((reply) => typeof reply === 'string' && console.log(reply));
  const before = process.memoryUsage.rss();
  let longestMs = 0;
  for (let at = 0; at < length; at += 32_768) {
    const head = Buffer.of(observerMark, Number(at + 32_768 >= length));
    const part = Buffer.concat([head, bytes.subarray(at, Math.min(length, at + 32_768))]);
    const started = process.cpuUsage();
    channel.receive(part);
    const { user, system } = process.cpuUsage(started);
    longestMs = Math.max(longestMs, Math.round((user + system) / 1_000));
  }
  const grown = process.resourceUsage().maxRSS * 1_024 - before;
  const [size, memory] = [length, grown].map((each) => (each / 1e6).toFixed(1));
  console.log(`${name}: ${size} MB take ${memory} MB, and ${longestMs} ms of CPU in one piece`);
}

if (process.argv[2] !== undefined) await measure(process.argv[2]);
else {
  for (const name of Object.keys(messages)) {
    execFileSync(process.execPath, [fileURLToPath(import.meta.url), name], { stdio: 'inherit' });
  }
}
