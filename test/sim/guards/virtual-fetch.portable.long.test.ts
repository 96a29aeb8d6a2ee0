/** The simulated `fetch` gives the same results as Node's own. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { runSim } from '../../../src/sim/index.ts';

async function observe(path, init) {
  const controller = new AbortController();
  const abort = () => controller.abort(new Error('Stopped'));
  const server = createServer(async (request, response) => {
    const echo = `${request.method} ${request.headers['content-type']} ${await text(request)}`;
    const name = request.url.slice(1);
    if (name === 'hang') abort();
    else if (name === 'stream') response.write('first');
    else if (name === 'loop') response.writeHead(302, { location: '/loop' }).end();
    else if (name === 'gzip') response.setHeader('content-encoding', 'gzip').end(gzipSync(echo));
    else response.writeHead(Number(name), { location: '/200', 'set-cookie': ['a', 'b'] }).end(echo);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const url = new URL(path, `http://127.0.0.1:${server.address().port}`);
    const response = await fetch(url, { ...init, signal: controller.signal });
    const { headers, redirected, status } = response;
    const body = response.text();
    if (path === 'stream') abort();
    return [status, redirected, new URL(response.url).pathname, headers.getSetCookie(), await body];
  } catch ({ cause, message }) {
    return [message, cause?.message];
  } finally {
    server.close().closeAllConnections();
  }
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
  ['302', { redirect: 'manual' }],
  ['302', { redirect: 'error' }],
  ['loop', {}],
  ['gzip', {}],
  ['hang', {}],
  ['stream', {}],
  ['data:,hello', {}],
])('for %s with %j', async (path, init) => {
  // Node's own `fetch` enables TCP keep-alive, with which it cannot connect under Wine 8.
  const setKeepAlive = vi.spyOn(Socket.prototype, 'setKeepAlive').mockReturnThis();
  const expected = await observe(path, init);
  setKeepAlive.mockRestore();
  await runSim({ nodes: 1, twice: true }, async (sim) => {
    expect(await sim.node('a').run(() => observe(path, init))).toEqual(expected);
  });
});
