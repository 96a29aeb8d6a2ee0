/** Serves the streaming snippets of docs/locks.md to real HTTP clients. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import ts from 'typescript';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { textOf } from '../../support/sources.ts';
import { until } from '../../support/until.ts';
import { snippetsOf } from '../../tidy/snippets.ts';

const snippets = snippetsOf('docs/locks.md', textOf('docs/locks.md'));
const chunk = new Uint8Array(1 << 20);

/** The reply must exceed the kernel's socket buffers, so that a slow client delays it. */
const chunkCount = 40;

/** Each handler calls `chat` as its kind of server does. */
const handlers = {
  ServerResponse: (chat, response) => chat('1', response),
  async 'Promise<Response>'(chat, response) {
    const left = new AbortController();
    response.once('close', () => left.abort());
    const { body } = await chat('1', new Request('http://chat', { signal: left.signal }));
    await pipeline(body, response);
  },
};

describe.each(Object.entries(handlers))('the snippet with %s', (mark, handle) => {
  async function serve(failure?: 'at the start' | 'after a chunk') {
    const peer = await createPeer({ logger: false });
    const events: string[] = [];
    async function reply(signal: AbortSignal) {
      if (failure === 'at the start') throw new Error('no reply');
      events.push('start');
      let left = chunkCount;
      let isOver = false;
      const end = (event: string) => {
        if (!isOver) events.push(event);
        isOver = true;
      };
      signal.addEventListener('abort', () => end('stop'));
      return new ReadableStream({
        cancel: () => end('stop'),
        pull(controller) {
          if (failure && left < chunkCount) throw new Error('broken reply');
          if (left-- > 0) return controller.enqueue(chunk);
          end('end');
          controller.close();
        },
      });
    }
    const code = snippets.find((it) => it.code.includes(mark))?.code.replace(/^import .*/gm, '');
    const source = `${ts.transpile(code, { target: ts.ScriptTarget.ES2022 })}; return chat;`;
    const chat = new Function('peer', 'pipeline', 'reply', source)(peer, pipeline, reply);
    let requests = 0;
    let closed = 0;
    const server = createServer((_, response) => {
      requests += 1;
      response.once('close', () => closed++);
      handle(chat, response).catch(() => response.destroy());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(async () => {
      server.close().closeAllConnections();
      await peer.close();
    });
    const url = `http://127.0.0.1:${server.address().port}`;
    async function send() {
      const count = requests;
      const request = get(url, { agent: false }).on('error', () => {});
      const response = new Promise((resolve) => request.once('response', resolve));
      await until('the request arrives', () => requests > count);
      async function leave() {
        const before = closed;
        request.destroy();
        await until('the server sees the disconnect', () => closed > before);
      }
      return { leave, response };
    }
    return { events, peer, send, url };
  }

  async function readSlowly(response): Promise<number> {
    let bytes = 0;
    let pauseAt = 0;
    for await (const part of await response) {
      bytes += part.length;
      if (bytes < pauseAt) continue;
      pauseAt += chunk.length;
      await sleep(10);
    }
    return bytes;
  }

  test('sends whole replies to slow clients, one at a time', async () => {
    const { events, send } = await serve();
    const clients = [await send(), await send(), await send()];
    expect(events).toEqual(['start']);
    const sizes = await Promise.all(clients.map(({ response }) => readSlowly(response)));
    expect(sizes).toEqual(Array(3).fill(chunkCount * chunk.length));
    expect(events).toEqual(['start', 'end', 'start', 'end', 'start', 'end']);
  });

  test('stops the reply of a client that disconnects, and then serves the next', async () => {
    const { events, send } = await serve();
    const [first, second] = [await send(), await send()];
    await first.response;
    await first.leave();
    expect(await readSlowly(second.response)).toBe(chunkCount * chunk.length);
    expect(events).toEqual(['start', 'stop', 'start', 'end']);
  });

  test('keeps no lock for a client that disconnects while it waits', async () => {
    const { events, send } = await serve();
    const [first, second, third] = [await send(), await send(), await send()];
    await second.leave();
    await readSlowly(first.response);
    expect(await readSlowly(third.response)).toBe(chunkCount * chunk.length);
    expect(events.join(' ')).toMatch(/^start end (start stop )?start end$/);
  });

  test.each(['at the start', 'after a chunk'])(
    'fails the request and releases the lock if the reply throws %s',
    async (failure) => {
      const { peer, url } = await serve(failure);
      await expect(fetch(url).then((response) => response.arrayBuffer())).rejects.toThrow();
      await peer.withLock('chat:1', () => {}, { timeout: 5_000 });
    },
  );
});
