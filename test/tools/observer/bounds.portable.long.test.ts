/** Neither an observer nor a malformed report can harm a peer. */

import { expect, test, vi } from 'vitest';
import { Dial } from '../../../src/peer/connections/dial.ts';
import { observerMark } from '../../../src/peer/connections/observer-gate.ts';
import { makeProofs, transcript } from '../../../src/peer/handshake/authentication.ts';
import { encodeEnvelope, parseEnvelope } from '../../../src/peer/handshake/handshake-messages.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { Survey } from '../../../src/tools/observer/survey.ts';
import { urlOf } from '../../support/manual-network.ts';
import { observedMesh, observerIn } from '../../support/observed-mesh.ts';
import { errorOf, warningsOf } from '../../support/waiting.ts';

const partOf = (text: string): Buffer => Buffer.from([observerMark, 1, ...Buffer.from(text)]);

test('a peer refuses an observer that continues with a wrong secret', async () => {
  const { world, a } = await observedMesh(['a']);
  const secrets = ['another secret'];
  const greetings: Uint8Array[] = [];
  world.network.onSend = ({ bytes }) => void greetings.push(parseEnvelope(bytes)?.body ?? bytes);
  const dial = new Dial(urlOf('a'), { runtime: world.runtime('x'), secrets, timeoutMs: 1_000 });
  await expect(world.run(dial.greet())).rejects.toMatchObject({ code: 'secret' });
  // A `Dial` stops here, so the test sends the proof.
  const body = new Uint8Array(0);
  const proofs = makeProofs(secrets, transcript('dialler', [...greetings, body]));
  dial.connection.send(encodeEnvelope({ kind: 'prove', body, proofs }));
  await world.settle();
  expect(observePeer(a).own().counts.refusals).toEqual({ secret: 1 });
});

test('a peer accepts 16 observers, and disconnects idle ones', async () => {
  const { world, observer } = await observedMesh(['a']);
  for (let count = 1; count < 16; count++) await observerIn(world);
  await expect(observerIn(world)).rejects.toMatchObject({ code: 'busy' });
  await world.advance(80_000);
  await observerIn(world);
  expect((await world.run(observer.report())).from).toBe('a');
});

test('an observer has at most 8 pending queries', async () => {
  const { world, observer } = await observedMesh(['a', 'b', 'c']);
  world.network.silence('a', 'b');
  const calls = Array.from({ length: 9 }, () => errorOf(observer.report()));
  const answers = await world.run(Promise.all(calls), 1_000);
  expect(answers.slice(7)).toMatchObject([{ from: 'a' }, { code: 'busy' }]);
});

test('excess queries are first delayed, and then declined', async () => {
  const { world, a } = await observedMesh(['a']);
  const [onAnswer, onError] = [vi.fn(), vi.fn()];
  for (let call = 0; call < 200; call++) observePeer(a).locks().then(onAnswer, onError);
  await world.settle();
  expect(onAnswer).toHaveBeenCalledTimes(50);
  await world.advance(2_000);
  expect([onAnswer.mock.calls.length, onError.mock.calls.length]).toEqual([175, 25]);
});

test('a survey gets the report of a peer that is delaying queries', async () => {
  const { world, a } = await observedMesh(['a']);
  for (let call = 0; call < 130; call++) void observePeer(a).locks();
  await world.settle();
  const list = async () => ({ list: [new URL(urlOf('a')).host] });
  const source = { name: 'the list', scheme: 'ws', list } as const;
  const survey = new Survey({ source, runtime: world.runtime('x'), secrets: [], timeoutMs: 5_000 });
  const results = await world.run(survey.queryAll(), 2_000);
  expect(results).toMatchObject([{ answer: { status: { id: 'a' } } }]);
});

test('a large response sends one part at a time, and waits for its acknowledgment', async () => {
  const { world, observer, b } = await observedMesh(['a', 'b', 'c']);
  const names = Array.from({ length: 200 }, (_, at) => `${at}`.padEnd(500, 'é'));
  await world.run(Promise.all(names.map((name) => b.acquire(name))));
  let sent = 0;
  world.network.onSend = ({ from, bytes }) => {
    if (from === 'b') sent += bytes.length;
    return undefined;
  };
  world.network.link('b', 'a').hold();
  const listing = observer.locks({ limit: 200 });
  await world.settle();
  expect(Math.floor(sent / 1_024)).toBe(32);
  world.network.mend('a', 'b');
  const { locks, unanswered } = await world.run(listing);
  expect([locks.map(({ name }) => name).sort(), unanswered]).toEqual([names.sort(), []]);
});

test.each([
  ['not JSON', '{', 'unreachable'],
  ['too long', `{"id":2,"question":"${'x'.repeat(20_000)}"}`, 'unreachable'],
  ['unknown', '{"id":2,"question":{"type":"new"}}', 'busy'],
  ['for peers only', '{"id":2,"question":{"type":"clock"}}', 'busy'],
])('a query that is %s fails without affecting the next', async (_, text, code) => {
  const { world, observer } = await observedMesh(['a']);
  world.network.onSend = ({ from, bytes }) =>
    from === 'o' && bytes[1] === 1 ? partOf(text) : bytes;
  await expect(world.run(observer.report())).rejects.toMatchObject({ code });
  world.network.onSend = ({ bytes }) => bytes;
  expect((await world.run(observer.report())).from).toBe('a');
});

test.each(['"stalls":[null]', '"stalls":['])('a report with %s is dropped', async (wrong) => {
  const { world, observer, a } = await observedMesh(['a', 'b', 'c']);
  const warnings = warningsOf(a);
  let sender = 'b';
  world.network.onSend = ({ from, bytes }) => {
    if (from !== sender || bytes[0] !== observerMark || bytes[1] !== 1) return bytes;
    return partOf(Buffer.from(bytes.subarray(2)).toString().replace('"stalls":[]', wrong));
  };
  const { peers } = await world.run(observer.report(), 1_000);
  expect([peers[1]?.missing, warnings]).toEqual(['silent', []]);
  sender = 'a';
  await expect(world.run(observer.report())).rejects.toMatchObject({ code: 'version' });
});

test('a call rejects at its timeout, or when the observer closes', async () => {
  const { world, observer } = await observedMesh(['a']);
  world.network.silence('a', 'o');
  await expect(world.run(observer.report(), 4_000)).rejects.toMatchObject({ code: 'timeout' });
  const call = errorOf(observer.report());
  await observer.close();
  expect(await world.run(call)).toMatchObject({ code: 'closed' });
});

test('a connected observer does not delay the close of its peer', async () => {
  const { world, a } = await observedMesh(['a']);
  await world.run(a.close());
  expect(world.timers.size).toBe(0);
  await expect(observePeer(a).report()).rejects.toMatchObject({ code: 'closed' });
});

test('a long list of held names is not copied for each name of a claim', async () => {
  const { world, observer, a, b } = await observedMesh(['a', 'b', 'c']);
  const names = Array.from({ length: 20 }, (_, at) => `name:${at}`);
  await world.run(a.acquire(names));
  void errorOf(b.acquire(names));
  await world.settle();
  const holding = `"holding":["${'x'.repeat(900_000)}"]}],"followers"`;
  world.network.onSend = ({ from, bytes }) => {
    if (from !== 'b' || bytes[0] !== observerMark || bytes[1] !== 1) return bytes;
    const text = Buffer.from(bytes.subarray(2)).toString();
    return partOf(text.replace('"holding":[]}],"followers"', holding));
  };
  const { locks } = await world.run(observer.locks());
  const copies = locks.filter(({ waiters }) => waiters[0]?.holding.length === 1);
  expect([locks.length, copies.length]).toEqual([20, 4]);
});
