/** `peer.page()` runs in each framework, is read-only, and rejects unauthorized requests. */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, get, type OutgoingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';
import express from 'express';
import fastify from 'fastify';
import Koa from 'koa';
import type { PageHandler } from 'lockmesh';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { pauseMs, queueMax } from '../../../src/tools/page/guesses.ts';
import { Site, secret, signIn } from '../../support/site.ts';

const site = new Site();
afterEach(() => site.close());

/** `fetch` cannot set Host. */
async function statusOf(url: string, headers: OutgoingHttpHeaders = {}): Promise<number> {
  const [response] = await once(get(`${url}/?data`, { headers }), 'response');
  const body = await text(response);
  expect(body.includes('orders-1')).toBe(response.statusCode === 200);
  expect(body).not.toContain(secret);
  return response.statusCode;
}

/** Mounts `page` at /admin/locks in each kind of application, and returns their URLs. */
async function mountEverywhere(page: PageHandler): Promise<string[]> {
  const app = fastify({ forceCloseConnections: true }).get('/admin/locks', page);
  onTestFinished(() => app.close());
  const koa = new Koa().use((context) => {
    context.respond = false;
    page(context.req, context.res);
  });
  const unlistened = createServer(page);
  const origins = [
    await site.serve(page),
    await site.serve((request, response) => page(request, response)),
    await site.serve((request, response) => unlistened.emit('request', request, response)),
    await site.serve(express().use('/admin/locks', page)),
    await site.serve(express().get('/admin/locks', page)),
    await site.serve(koa.callback()),
    await app.listen({ host: '127.0.0.1', port: 0 }),
  ];
  return origins.map((origin) => `${origin}/admin/locks`);
}

test('runs under a prefix in node:http, Express, Fastify and Koa', async () => {
  const peer = await site.start('orders-1');
  const headers = signIn('for the page');
  for (const url of await mountEverywhere(peer.page({ password: 'for the page' }))) {
    const page = await fetch(url, { headers });
    expect(await page.text()).toContain('Includes Preact. The MIT License');
    expect(page.headers.get('Content-Security-Policy')).toMatch(/^default-src 'none'(?!.*unsafe)/);
    const data = await fetch(`${url}?data`, { headers });
    expect(await data.json()).toMatchObject({ from: 'orders-1' });
  }
});

test('needs a password even for a request that looks local', async () => {
  const peer = await site.start('orders-1');
  for (const url of await mountEverywhere(peer.page({ password: undefined }))) {
    for (const answer of [await fetch(url), await fetch(`${url}?data`)]) {
      expect(answer.status).toBe(403);
      expect(await answer.text()).toMatch(
        /no password.*any user of this host.*peer.page\(\{ password/,
      );
    }
  }
});

test('serves local requests if trustLoopback is set', async () => {
  const peer = await site.start('orders-1');
  for (const url of await mountEverywhere(peer.page({ trustLoopback: true }))) {
    expect((await fetch(`${url}?data`)).status).toBe(200);
  }
});

test('loads its code at the first request', () => {
  const program = `require('lockmesh').createPeer({ logger: false }).then((peer) => {
    const isLoaded = () => Object.keys(require.cache).some((file) => {
      return fs.readFileSync(file, 'utf8').includes('Includes Preact');
    });
    const server = http.createServer(peer.page()).listen(0, '127.0.0.1', () => {
      const before = isLoaded();
      http.get({ host: '127.0.0.1', port: server.address().port }, () => {
        process.stdout.write(String([before, isLoaded()]), () => process.exit());
      });
    });
  })`;
  expect(execFileSync(process.execPath, ['-e', program], { encoding: 'utf8' })).toBe('false,true');
});

test.each([
  { host: 'shop.example' },
  { host: 'localhost.shop.example' },
  { host: '127.0.0.1.shop.example:80' },
  { 'x-forwarded-for': '127.0.0.1' },
  { 'x-forwarded-proto': 'https' },
  { 'x-real-ip': '127.0.0.1' },
  { forwarded: 'for=127.0.0.1' },
  { via: '1.1 proxy' },
])('with trustLoopback, still needs the secret with %j', async (headers) => {
  const peer = await site.start('orders-1', { secret: ['the old secret', secret] });
  const url = await site.serve(peer.page({ trustLoopback: true }));
  expect(await statusOf(url)).toBe(200);
  expect(await statusOf(url, headers)).toBe(401);
  expect(await statusOf(url, { ...headers, authorization: 'Basic %' })).toBe(401);
  expect(await statusOf(url, { ...headers, ...signIn(secret) })).toBe(200);
  expect(await statusOf(url, { ...headers, ...signIn('another secret') })).toBe(401);
});

test('a mesh secret is required even on loopback, where a proxy may add no header', async () => {
  const url = await site.serve((await site.start('orders-1', { secret })).page());
  expect(await statusOf(url)).toBe(401);
  expect(await statusOf(url, signIn(secret))).toBe(200);
});

test('a flood of guesses reveals nothing, and does not block a signed-in browser', async () => {
  const url = await site.serve((await site.start('orders-1', { secret })).page());
  const { headers } = await fetch(url, { headers: signIn(secret) });
  const [cookie] = headers.getSetCookie().map((line) => line.replace(/;.*/, ''));
  expect(await statusOf(url, { cookie })).toBe(401);
  // The pause after the first guess does not end during this test.
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  expect(await statusOf(url, signIn('a guess'))).toBe(401);
  const flood = Array.from({ length: queueMax + 1 }, () => statusOf(url, signIn('a guess')));
  expect(await Promise.race(flood)).toBe(429);
  expect(await statusOf(url, { ...signIn(secret), cookie: 'lockmesh-page=forged' })).toBe(429);
  expect(await statusOf(url, { ...signIn(secret), cookie: `shop=1; ${cookie}` })).toBe(200);
  await vi.advanceTimersByTimeAsync((queueMax + 1) * pauseMs);
  await Promise.all(flood);
  expect(await statusOf(url, signIn(secret))).toBe(200);
});

test.each([
  ['::1', 200],
  ['::ffff:127.0.0.1', 200],
  ['192.0.2.1', 403],
  ['2001:db8::1', 403],
  [undefined, 403],
])('without a secret, responds to the remote address %s with %i', async (value, status) => {
  const page = (await site.start('orders-1')).page({ trustLoopback: true });
  const url = await site.serve((request, response) => {
    Object.defineProperty(request.socket, 'remoteAddress', { value });
    page(request, response);
  });
  expect(await statusOf(url, { host: 'localhost:80', ...signIn('') })).toBe(status);
});

test('with a password, trusts neither loopback nor the secret', async () => {
  const peer = await site.start('orders-1', { secret });
  const url = await site.serve(peer.page({ password: 'for the page' }));
  expect(await statusOf(url)).toBe(401);
  expect(await statusOf(url, signIn('for the page'))).toBe(200);
  expect(await statusOf(url, signIn(secret))).toBe(401);
});

test('a password from a file works without its line break, which no browser can send', async () => {
  const peer = await site.start('orders-1');
  const url = await site.serve(peer.page({ password: 'for the page\r\n' }));
  expect(await statusOf(url, signIn('for the page'))).toBe(200);
  expect(await statusOf(url, signIn('for the page\r\n'))).toBe(200);
});

test('rejects writes and cross-site requests, and reports a closed peer', async () => {
  const peer = await site.start('orders-1');
  const url = await site.serve(peer.page({ trustLoopback: true }));
  expect((await fetch(url, { method: 'POST' })).status).toBe(405);
  expect(await statusOf(url, { origin: 'https://shop.example' })).toBe(403);
  expect(await statusOf(url, { 'sec-fetch-site': 'cross-site' })).toBe(403);
  expect((await fetch(`${url}?data&lock=${'x'.repeat(1_025)}`)).status).toBe(400);
  await peer.close();
  const answer = await fetch(`${url}?data`);
  expect([answer.status, await answer.text()]).toEqual([503, expect.stringContaining('closed')]);
});

test.each([
  [
    { password: 'short' },
    'the "password" option is too short (length 5). Use at least 8 characters',
  ],
  [{ password: 'undefined' }, 'the "password" option must not be a placeholder'],
  [{ password: 12345678 }, 'the "password" option must be a string, received type number'],
  [{ trustLoopback: 'false' }, 'trustLoopback must be true or false, received "false"'],
  [
    { trustLoopback: false },
    'trustLoopback is false, but there is no password or mesh secret to sign in with',
  ],
  [{ pasword: 'for the page' }, 'Did you mean password?'],
])('rejects the options %j', async (options, message) => {
  const peer = await site.start('orders-1');
  expect(() => peer.page(options as never)).toThrow(message);
});
