/** The simulated `fetch` gives the same results as Node's own. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { createGzip, gzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const savedFetch = fetch;

async function expectSameAsNode(program) {
  // Node's own `fetch` enables TCP keep-alive, with which it cannot connect under Wine 8.
  const setKeepAlive = vi.spyOn(Socket.prototype, 'setKeepAlive').mockReturnThis();
  const expected = await program();
  setKeepAlive.mockRestore();
  await runSim({ nodes: 1, twice: true }, async (sim) => {
    expect(await sim.node('a').run(program)).toEqual(expected);
  });
}

async function withServer(onRequest, use) {
  const server = createServer(onRequest);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    return await use(`http://127.0.0.1:${server.address().port}`);
  } finally {
    server.close().closeAllConnections();
  }
}

async function observe(path, init, send = fetch) {
  const controller = new AbortController();
  const abort = () => controller.abort(new Error('Stopped'));
  const server = createServer(async (request, response) => {
    const echo = `${request.method} ${request.headers['content-type']} ${await text(request)}`;
    const name = request.url.slice(1);
    if (name === 'hang') abort();
    else if (name === 'stream') response.write('first');
    else if (name === 'close') request.socket.end();
    else if (name === 'reset') request.socket.resetAndDestroy();
    else if (name === 'truncate') response.write('first', () => request.socket.end());
    else if (name === 'negotiate') compressIfAccepted(request, response);
    else if (name === 'loop') response.writeHead(302, { location: '/loop' }).end();
    else if (name === 'gzip') response.setHeader('content-encoding', 'gzip').end(gzipSync(echo));
    else response.writeHead(Number(name), { location: '/200', 'set-cookie': ['a', 'b'] }).end(echo);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const url = new URL(path, `http://127.0.0.1:${server.address().port}`);
    const response = await send(url, { ...init, signal: controller.signal });
    const { headers, redirected, status } = response;
    if (path === '202') abort();
    const body = response.text();
    if (path === 'stream') abort();
    return [status, redirected, new URL(response.url).pathname, headers.getSetCookie(), await body];
  } catch ({ cause, message }) {
    return [message, cause?.name, cause?.code, cause?.message];
  } finally {
    server.close().closeAllConnections();
  }
}

function compressIfAccepted({ headers }, response) {
  if (!headers['accept-encoding']?.includes('gzip')) response.end('text');
  else createGzip().end('text').pipe(response.setHeader('content-encoding', 'gzip'));
}

const post = { method: 'POST', body: 'é' };

test.each([
  ['201', post],
  ['200', { ...post, method: 'DELETE' }],
  ['200', { method: 'HEAD' }],
  ['200', { ...post, body: new Blob(['text']) }],
  ['204', {}],
  ['302', post],
  ['303', { ...post, method: 'PUT' }],
  ['307', post],
  ['307', { ...post, body: new Blob(['text'], { type: 'text/csv' }) }],
  ['302', { redirect: 'manual' }],
  ['302', { redirect: 'error' }],
  ['loop', {}],
  ['gzip', {}],
  ['negotiate', {}],
  ['close', {}],
  ['reset', {}],
  ['truncate', {}],
  ['202', {}],
  ['hang', {}],
  ['stream', {}],
  ['data:,hello', {}],
])('for %s with %j', (path, init) => expectSameAsNode(() => observe(path, init)));

test.each(['307', 'gzip', 'negotiate', 'close', 'stream'])('for %s with a saved fetch', (path) =>
  expectSameAsNode(() => observe(path, post, savedFetch)),
);

const echo = async (request, response) => {
  const { headers, method, url } = request;
  const body = gzipSync(`${method} ${url} ${headers['accept-encoding']} ${await text(request)}`);
  response.setHeader('content-encoding', 'gzip').end(body);
};

test('for a Request that asks for compression, as either argument', () =>
  expectSameAsNode(() =>
    withServer(echo, async (url) => {
      const create = () => new Request(url, { ...post, headers: { 'accept-encoding': 'gzip' } });
      const read = async (it) => [it.headers.get('content-encoding'), await it.text()];
      return [await fetch(create()).then(read), await fetch(url, create()).then(read)];
    }),
  ));

test('for a Request with a referrer', () =>
  expectSameAsNode(() =>
    withServer(
      ({ headers }, response) => response.end(headers.referer?.split('/').at(-1)),
      async (url) => (await fetch(new Request(url, { referrer: `${url}/page` }))).text(),
    ),
  ));

test('for a request that follows an abort right after a response', () =>
  expectSameAsNode(() =>
    withServer(
      (_request, response) => response.end('hi'),
      async (url) => {
        const controller = new AbortController();
        await fetch(url, controller);
        controller.abort();
        return (await fetch(url)).text();
      },
    ),
  ));

test('for the global dispatcher, which undici.request calls and which does not decompress', () => {
  const options = { ...post, path: '/', query: { a: 1 }, headers: ['accept-encoding', 'gzip'] };
  const request = (origin) =>
    new Promise((resolve, reject) => {
      const bytes = [];
      globalThis[Symbol.for('undici.globalDispatcher.1')].dispatch(
        { ...options, origin },
        {
          onConnect: () => {},
          onHeaders: () => true,
          onData: (chunk) => bytes.push(...chunk),
          onComplete: () => resolve(bytes),
          onError: reject,
        },
      );
    });
  // Makes Node create its dispatcher.
  new Headers();
  return expectSameAsNode(() => withServer(echo, request));
});
