/** Fuzzes the parsers for data that arrives on a connection. */

import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { encodeFrame, parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { observerMark } from '../../../src/peer/connections/observer-gate.ts';
import { makeProofs, transcript } from '../../../src/peer/handshake/authentication.ts';
import { DialerHandshake, ListenerHandshake } from '../../../src/peer/handshake/handshake.ts';
import { encodeEnvelope, parseEnvelope } from '../../../src/peer/handshake/handshake-messages.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import { Channel, messageBytesMax } from '../../../src/tools/observer/channel.ts';
import { isQuery, type Query } from '../../../src/tools/observer/queries.ts';
import { isLocksReport, isMeshReport } from '../../../src/tools/observer/report-shapes.ts';
import { serviceOf } from '../../../src/tools/observer/service.ts';
import { explainLock } from '../../../src/tools/report/explain-lock.ts';
import { findingsOf } from '../../../src/tools/report/findings.ts';
import { lockCells, lockRows } from '../../../src/tools/report/lock-rows.ts';
import { describeLoad, verdictOf, voterRows } from '../../../src/tools/report/summary.ts';
import { b, meet, options, replay } from '../../support/handshake-meeting.ts';
import { answered, observedMesh } from '../../support/observed-mesh.ts';
import { World } from '../../support/world.ts';
import { fuzz, fuzzTimeoutMs, unlessRefused } from './fuzz.ts';
import { changeJsonLines, changeMessagePack } from './mutate.ts';

vi.setConfig({ testTimeout: fuzzTimeoutMs });

test('a mutated frame is rejected, or is unchanged by re-encoding and parsing', async () => {
  const wire = readFileSync(new URL('../../peer/codec/wire.txt', import.meta.url), 'utf8');
  await fuzz({
    samples: (wire.match(/^[\da-f]+$/gm) ?? []).map((hex) => Buffer.from(hex, 'hex')),
    mutation: changeMessagePack,
    runs: 4_000,
    accepts(bytes) {
      const parsed = parseFrame(bytes);
      if (parsed.ok) expect(parseFrame(encodeFrame(parsed.frame))).toEqual(parsed);
      return parsed.ok;
    },
  });
});

const dialler = options('a', { isExposed: true });
const listener = options('b', { isExposed: true });

test('a handshake with one mutated message fails, or links the same two peers', async () => {
  const { fromDialler, fromListener, ...honest } = meet(dialler, listener);
  await fuzz({
    samples: [...fromDialler, ...fromListener],
    mutation: changeMessagePack,
    runs: 1_000,
    accepts(bytes, index) {
      const [step, expected] =
        index < 2
          ? [replay(new ListenerHandshake(listener), fromDialler.with(index, bytes)), 'listener']
          : [
              replay(new DialerHandshake(dialler, b), fromListener.with(index - 2, bytes)),
              'dialler',
            ];
      if (step?.state !== 'linked') {
        expect(step).toMatchObject({ state: 'refused', authenticated: false });
        return parseEnvelope(bytes) !== undefined;
      }
      expect(honest).toMatchObject({ [expected]: { peer: step.peer } });
      expect(step.encryption).not.toBeNull();
      return true;
    },
  });
});

test('a peer with the secret is admitted or refused, whatever identity it sends', async () => {
  const { fromDialler, fromListener } = meet(dialler, listener);
  const bodyOf = (bytes?: Uint8Array) => (bytes && parseEnvelope(bytes)?.body) ?? Uint8Array.of();
  const greetings = [bodyOf(fromDialler[0]), bodyOf(fromListener[0])];
  await fuzz({
    samples: [bodyOf(fromDialler[1])],
    mutation: changeMessagePack,
    runs: 1_000,
    accepts(body) {
      const proofs = makeProofs(dialler.secrets, transcript('dialler', [...greetings, body]));
      const messages = fromDialler.with(1, encodeEnvelope({ kind: 'prove', body, proofs }));
      const step = replay(new ListenerHandshake(listener), messages);
      expect(step?.state).toMatch(/^(linked|refused)$/);
      return step?.state === 'linked';
    },
  });
});

test('a mutated observer request is rejected, or handled without logging an error', async () => {
  const error = vi.fn();
  const logger = { debug() {}, info() {}, warn() {}, error };
  const { world, a, b } = await observedMesh(['a', 'b', 'c'], { logger, allowSteal: true });
  await world.run(b.acquire('x'));
  const service = serviceOf(peerParts.get(a) ?? expect.unreachable());
  const selection = { name: 'x', search: '', limit: 100 };
  const questions: Query[] = [
    { type: 'mesh', probe: false, waitMs: 100 },
    { type: 'locks', selection, waitMs: 100 },
    { type: 'steal', name: 'y', waitMs: 100 },
    { type: 'queues', selection },
    { type: 'claims', names: ['x', 'y'] },
  ];
  await fuzz({
    samples: questions.map((question) => Buffer.from(JSON.stringify(question))),
    mutation: changeJsonLines,
    runs: 300,
    async accepts(bytes) {
      const question = await unlessRefused(SyntaxError, () => JSON.parse(`${Buffer.from(bytes)}`));
      if (!isQuery(question)) return false;
      await world.run(service.answer(question, 'an observer'), 1_000);
      expect(error).not.toHaveBeenCalled();
      return true;
    },
  });
});

test('a mutated report is rejected, or the CLI can format it', async () => {
  const { world, a, b, c, observer } = await observedMesh(['a', 'b', 'c']);
  await world.run(a.acquire(['x', 'y']));
  await world.run(a.semaphore('pool', 2).acquire());
  b.acquire('x').catch(() => {});
  await world.run(c.close());
  const report = await answered(world, observer.report());
  const locks = await answered(world, observer.locks());
  const answers = [report, locks].map((value) => JSON.stringify({ id: 1, value, at: report.at }));
  await fuzz({
    samples: answers.map((answer) => Buffer.from(answer)),
    mutation: changeJsonLines,
    runs: 600,
    async accepts(bytes, index) {
      const [theirReport, theirLocks] =
        index === 0
          ? [await receive(bytes, isMeshReport), locks]
          : [report, await receive(bytes, isLocksReport)];
      if (theirReport === undefined || theirLocks === undefined) return false;
      for (const describe of [findingsOf, verdictOf, voterRows]) describe(theirReport);
      describeLoad(theirReport, theirLocks);
      for (const row of lockRows(theirLocks)) {
        lockCells(row, theirLocks.at);
        explainLock(row, theirReport, theirLocks);
      }
      return true;
    },
  });
});

/** Sends a request, and receives `bytes` as the response. */
async function receive<T>(
  bytes: Uint8Array,
  shape: (value: unknown) => value is T,
): Promise<T | undefined> {
  const channel: Channel = new Channel({
    runtime: new World().runtime('o'),
    partBytes: 16 * 1024,
    receivedBytesMax: messageBytesMax,
    queriesMax: 0,
    send() {},
    answer: () => Promise.resolve(undefined),
    onMalformed() {},
  });
  const asked = channel.ask({ type: 'own' }, shape, 1_000);
  channel.receive(Uint8Array.of(observerMark, 1, ...bytes));
  channel.close();
  const answer = await asked;
  return typeof answer === 'object' ? answer.value : undefined;
}
