/**
 * A dial uses its own socket, even if the host environment has patched Node, and trusts only that
 * socket.
 */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import { createServer, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { readCause } from '../../../src/peer/runtime/foreign-text.ts';
import { causeOfDial } from '../../../src/peer/sockets/dial-cause.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { eventually } from '../../support/eventually.ts';
import { Cleanups, loopback, portOf } from '../../support/sockets.ts';
import { Recorder } from '../../support/transport-suite.ts';

const cleanups = new Cleanups();
afterEach(() => cleanups.run());

/** Resolves once the dial has opened or failed. */
async function dial(url: string): Promise<Recorder> {
  const events = new Recorder();
  const connection = new WebSocketTransport({}).dial(url);
  connection.attach(events);
  cleanups.add(() => connection.destroy('Test over'));
  await eventually(() => expect(events.events.length).toBeGreaterThan(0));
  return events;
}

/**
 * Resolves to `host:port`. `answer` also receives a valid response, without its final empty line.
 */
async function serve(answer: (socket: Socket, upgrade: string, request: string) => unknown) {
  const server = createServer({ noDelay: true }, (socket) => {
    socket
      .on('error', () => {})
      .once('data', (bytes) => {
        const key = `${/Key: (\S+)/.exec(`${bytes}`)?.[1]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
        const accept = createHash('sha1').update(key).digest('base64');
        const upgrade = `HTTP/1.1 101\r\nupgrade: WebSocket\r\nsec-websocket-accept:${accept}\r\n`;
        answer(socket, upgrade, `${bytes}`);
      });
  });
  await once(server.listen(loopback), 'listening');
  cleanups.add(() => server.close());
  return `127.0.0.1:${portOf(server.address())}`;
}

test('a dial opens although the host has replaced http.request', async () => {
  vi.spyOn(http, 'request').mockImplementation(() => {
    throw new Error('connect ECONNREFUSED proxy:3128');
  });
  const { listener } = await cleanups.listen(new WebSocketTransport({ listen: loopback }));
  expect((await dial(listener.url)).events).toEqual(['open']);
});

test('the request includes the path, query and credentials from the URL', async () => {
  let lines: string[] = [];
  const address = await serve((socket, upgrade, request) => {
    lines = request.split('\r\n');
    socket.write(`${upgrade}\r\n`);
  });
  await dial(`ws://a:p%40ss@${address}/a b?c=1`);
  expect(lines.slice(0, 2)).toEqual(['GET /a%20b?c=1 HTTP/1.1', `Host: ${address}`]);
  expect(lines).toContain(`Authorization: Basic ${btoa('a:p@ss')}`);
});

test.each([1, 1_000])('a response and a message arrive in parts of %d bytes', async (size) => {
  const address = await serve(async (socket, upgrade) => {
    const bytes = Buffer.from(`${upgrade}\r\n\x82\x01\x07`, 'latin1');
    for (let at = 0; at < bytes.length; at += size) {
      socket.write(bytes.subarray(at, at + size));
      await setImmediate();
    }
  });
  const events = await dial(`ws://${address}`);
  await events.until('message');
  expect(events).toMatchObject({ events: ['open', 'message'], messages: [Uint8Array.of(7)] });
});

test.each<[string, (upgrade: string) => string]>([
  ['Expected HTTP', () => 'SSH-2.0\r\n'],
  ['Header overflow', (upgrade) => upgrade + 'x'.repeat(20_000)],
  ['HTTP 502', () => 'HTTP/1.1 502 connect ECONNREFUSED\r\n\r\n'],
  ['Invalid Upgrade', (upgrade) => `${upgrade.replace('WebSocket', 'h2c')}\r\n`],
  ['Invalid Sec-WebSocket-Accept', (upgrade) => `${upgrade.replace('=', '')}\r\n`],
  ['Invalid Sec-WebSocket-Ext', (upgrade) => `${upgrade}Sec-WebSocket-Extensions: x\r\n\r\n`],
])('a response from a different service is reported as such: %s', async (words, response) => {
  const address = await serve((socket, upgrade) => socket.write(response(upgrade)));
  expect(await dial(`ws://${address}`)).toMatchObject({
    events: ['close'],
    code: 'other-service',
    reason: expect.stringContaining(words),
  });
});

test('a listener that hangs up does not count as refusing the connection', async () => {
  const events = await dial(`ws://${await serve((socket) => socket.end())}`);
  expect(events).toMatchObject({ code: 'closed', reason: 'socket hang up' });
});

test('a close reason that mentions ECONNREFUSED does not count as a refusal', () => {
  expect(readCause('Closed by the other end: connect ECONNREFUSED').code).toBe('closed');
});

test.each([
  [['connect ECONNREFUSED'], true],
  [['connect ENOENT'], true],
  [['connect EADDRNOTAVAIL ::1', 'connect ECONNREFUSED'], true],
  [['connect ENETUNREACH 10.0.0.2', 'connect ECONNREFUSED'], false],
  [['connect EADDRNOTAVAIL ::1'], false],
  [['connect ETIMEDOUT', 'connect ECONNREFUSED'], false],
  [['queryA ECONNREFUSED'], false],
])('the errors %j are a refusal: %s', (texts, isRefusal) => {
  const errors = texts.map((text) => {
    const [syscall, code, address] = text.split(' ');
    return Object.assign(new Error(text), { syscall, code, address });
  });
  expect(causeOfDial(new AggregateError(errors)).code === 'connection-refused').toBe(isRefusal);
});
