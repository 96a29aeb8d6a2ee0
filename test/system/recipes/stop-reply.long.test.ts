/** Runs the snippet of docs/locks.md that stops a reply, on simulated and on real peers. */

import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { startMesh } from '../../support/real-peers.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { textOf } from '../../support/sources.ts';
import { snippetsOf } from '../../tidy/snippets.ts';

const snippets = snippetsOf('docs/locks.md', textOf('docs/locks.md'));
const { code } = snippets.find((it) => it.code.includes('function stop('));
const source = ts.transpile(code.replace(/^import .*/gm, ''), { target: ts.ScriptTarget.ES2022 });
const load = new Function('peer', 'pipeline', 'reply', `${source}; return { chat, stop };`);

const stopOn = (peer) => load(peer, pipeline).stop('1');

/** `pipeline` combines its own `AbortError` with that of the reply. */
const isAbort = (error) => (error.errors ?? [error]).every(({ name }) => name === 'AbortError');

/** Starts a reply that streams until it is stopped, or until the test calls `finish`. */
function replyOn(peer) {
  const started = Promise.withResolvers<void>();
  const reply = { state: 'waiting', started: started.promise, ended: null, finish() {} };
  // Like `fetch`, it fails as soon as the signal aborts.
  async function generate(signal) {
    signal.throwIfAborted();
    reply.state = 'streaming';
    started.resolve();
    return new ReadableStream({
      start(controller) {
        controller.enqueue(new Uint8Array(1));
        signal.addEventListener('abort', () => controller.error(signal.reason));
        reply.finish = () => controller.close();
      },
    });
  }
  const response = new Writable({ write: (_chunk, _encoding, done) => done() });
  reply.ended = load(peer, pipeline, generate)
    .chat('1', response)
    .then(
      () => (reply.state = 'finished'),
      (error) => (reply.state = isAbort(error) ? 'stopped' : error.message),
    );
  return reply;
}

test('on real peers, one or two stops end each reply, and leave the next one alone', async () => {
  const { a, b, c } = await startMesh();
  for (let round = 0; round < 25; round++) {
    for (const stoppers of [[a], [b], [b, b], [b, c]]) {
      const stopped = replyOn(a);
      await stopped.started;
      await Promise.all(stoppers.map(stopOn));
      expect(await stopped.ended).toBe('stopped');
      const next = replyOn(c);
      await next.started;
      await c.withLock('a round trip', () => {});
      next.finish();
      expect(await next.ended).toBe('finished');
    }
  }
});

/** Five nodes include both voters and members. */
const options = { nodes: 5, seeds: 30 };

const onAny = (sim, call) => sim.random.pick(sim.nodes).run(({ peer }) => call(peer));

async function startReply(sim) {
  return (await onAny(sim, (peer) => ({ reply: replyOn(peer) }))).reply;
}

test('a stop without a reply resolves, and does not stop the next reply', async () => {
  await runSim(options, async (sim) => {
    await Promise.all([onAny(sim, stopOn), onAny(sim, stopOn)]);
    const reply = await startReply(sim);
    await sim.sleep(1_000);
    reply.finish();
    expect(await reply.ended).toBe('finished');
  });
});

test.each([1, 2])('%d stops as a reply starts either end it or precede it', async (count) => {
  const seen = new Set<string>();
  await runSim(options, async (sim) => {
    const reply = await startReply(sim);
    const stops = Array.from({ length: count }, async () => {
      await sim.sleep(sim.random.pick([0, sim.random.between(0, 3)]));
      const before = reply.state;
      await onAny(sim, stopOn);
      if (before === 'streaming') expect(reply.state).toBe('stopped');
      return before;
    });
    const [before] = await Promise.all(stops);
    const after = reply.state;
    await sim.sleep(1_000);
    expect(reply.state).toBe(after === 'stopped' ? 'stopped' : 'streaming');
    seen.add(`${before}, then ${reply.state}`);
  });
  // In the last case, the stops got the lock first.
  const cases = ['streaming, then stopped', 'waiting, then stopped', 'waiting, then streaming'];
  expect([...seen]).toEqual(expect.arrayContaining(cases));
});

test('a new message stops the reply, and gets a whole reply itself', async () => {
  await runSim(options, async (sim) => {
    const first = await startReply(sim);
    await first.started;
    const second = await startReply(sim);
    await sim.sleep(1_000);
    second.finish();
    expect([await first.ended, await second.ended]).toEqual(['stopped', 'finished']);
  });
});
