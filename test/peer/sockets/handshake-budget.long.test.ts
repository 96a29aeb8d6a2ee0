/** Until it has authenticated, the other end of a connection may send only about a handshake. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { afterEach, describe, expect, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { handshakeBytesMax } from '../../../src/peer/handshake/handshake-messages.ts';
import {
  type SocketFiles,
  WebSocketTransport,
} from '../../../src/peer/sockets/websocket-transport.ts';
import { createObserver } from '../../../src/tools/observer/index.ts';
import { eventually } from '../../support/eventually.ts';
import { Cleanups, type Listening, loopback, portOf } from '../../support/sockets.ts';
import { Recorder } from '../../support/transport-suite.ts';

const cleanups = new Cleanups();
afterEach(() => cleanups.run());

const tooMuch = { misused: true, reason: 'The other end sent too much data before authenticating' };

const upgrade = Buffer.from(
  'GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
    'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n',
);

/** Returns a client's frame with a zero mask. `first` contains the FIN bit and the opcode. */
function frame(first: number, length: number): Buffer {
  if (length < 126) return Buffer.concat([Buffer.of(first, 0x80 | length)], 6 + length);
  const bytes = Buffer.concat([Buffer.of(first, 0xff)], 14 + length);
  bytes.writeUInt32BE(length, 6);
  return bytes;
}

function repeat(count: number, bytes: Buffer): Buffer {
  return Buffer.alloc(count * bytes.length, bytes);
}

const unfinished = frame(0x82, 2 ** 20).subarray(0, 40_000);

interface Place extends Listening {
  readonly socket: Socket;
}

async function ownPort(): Promise<Place> {
  const listening = await cleanups.listen(new WebSocketTransport({ listen: loopback }));
  const port = Number(new URL(listening.listener.url).port);
  return { ...listening, socket: connect(port, loopback.host).setNoDelay() };
}

async function tlsPort(): Promise<Place> {
  const cert = readFileSync(new URL('../../support/certificates/cert.pem', import.meta.url));
  const key = readFileSync(new URL('../../support/certificates/key.pem', import.meta.url));
  const transport = new WebSocketTransport({ listen: loopback, tls: { cert, key } });
  const listening = await cleanups.listen(transport);
  const port = Number(new URL(listening.listener.url).port);
  return { ...listening, socket: connectTls({ ...loopback, port, ca: cert }) };
}

async function sharedServer(): Promise<Place> {
  const server = createServer().listen(loopback);
  await once(server, 'listening');
  cleanups.add(() => server.close());
  const transport = new WebSocketTransport({ listen: { server, path: '/' } });
  const listening = await cleanups.listen(transport);
  return { ...listening, socket: connect(portOf(server.address()), loopback.host) };
}

async function socketFile(): Promise<Place> {
  const directory = mkdtempSync(join(tmpdir(), 'lockmesh-'));
  const path = join(process.platform === 'win32' ? '\\\\.\\pipe' : '', directory, 'a');
  const files: SocketFiles = { listen: (open) => open(path), connect: () => connect(path) };
  const listening = await cleanups.listen(new WebSocketTransport({ files }));
  cleanups.add(() => rmSync(directory, { recursive: true }));
  return { ...listening, socket: connect(path) };
}

/** Requests the upgrade, with `head` in the same write, and returns the accepted connection. */
async function accept({ accepted, socket }: Place, head: Buffer = Buffer.alloc(0)) {
  cleanups.add(() => socket.destroy());
  socket.on('error', () => {}).write(Buffer.concat([upgrade, head]));
  socket.resume();
  await eventually(() => expect(accepted.length).toBeGreaterThan(0));
  return accepted[0] ?? expect.unreachable();
}

describe.each([
  ['its own port', ownPort],
  ['a TLS port', tlsPort],
  ['a shared server', sharedServer],
  ['a socket file', socketFile],
])('a listener on %s', (_, open) => {
  test.each([
    ['the start of a large message', unfinished],
    ['fragments', Buffer.concat([frame(0x02, 1_000), repeat(40, frame(0x00, 1_000))])],
    ['empty messages', repeat(7_000, frame(0x82, 0))],
    ['control frames', repeat(7_000, frame(0x8a, 0))],
  ])('disconnects an unauthenticated client that sends 40 kB of %s', async (_, bytes) => {
    const place = await open();
    const { events } = await accept(place);
    place.socket.write(bytes);
    await events.until('close');
    expect(events).toMatchObject(tooMuch);
  });

  test('counts the data that arrives with the upgrade request', async () => {
    const { events } = await accept(await open(), unfinished);
    await events.until('close');
    expect(events).toMatchObject(tooMuch);
  });

  test('accepts the largest handshake, and a large message right behind it', async () => {
    const place = await open();
    const { connection } = await accept(place);
    const lengths: number[] = [];
    let isClosed = false;
    connection.attach({
      onOpen() {},
      onMessage({ length }) {
        if (lengths.push(length) === 2) connection.markAuthenticated?.();
      },
      onClose() {
        isClosed = true;
      },
    });
    place.socket.write(
      Buffer.concat([repeat(2, frame(0x82, handshakeBytesMax)), frame(0x82, 2 ** 20)]),
    );
    await eventually(() => expect(lengths.length === 3 || isClosed).toBe(true));
    expect(lengths).toEqual([handshakeBytesMax, handshakeBytesMax, 2 ** 20]);
  });
});

describe.each([
  ['its own port', ownPort],
  ['a TLS port', tlsPort],
  ['a socket file', socketFile],
])('a listener on %s', (_, open) => {
  test.each(['Host: a\r\n', ''])('queues only one pipelined request with %j', async (header) => {
    let count = 0;
    const onRequest = (): void => void count++;
    subscribe('http.server.request.start', onRequest);
    cleanups.add(() => unsubscribe('http.server.request.start', onRequest));
    const { socket } = await open();
    socket.on('error', () => {}).write(`GET / HTTP/1.1\r\n${header}\r\n`.repeat(500));
    await new Promise((resolve) => socket.resume().on('close', resolve));
    expect(count).toBe(1);
  });
});

test('a listener disconnects an unauthenticated client that sends single bytes', async () => {
  const place = await ownPort();
  const { events } = await accept(place, unfinished.subarray(0, 14));
  for (let count = 0; count < 1_000 && events.reason === undefined; count++) {
    place.socket.write(Buffer.of(0));
    await setImmediate();
  }
  expect(events).toMatchObject(tooMuch);
});

test('the limit still applies while a refused client is being disconnected', async () => {
  const limits = { closeTimeoutMs: 600_000 };
  const listening = await cleanups.listen(new WebSocketTransport({ listen: loopback, limits }));
  const socket = connect(Number(new URL(listening.listener.url).port), loopback.host);
  const { connection, events } = await accept({ ...listening, socket });
  connection.close('secret');
  socket.write(unfinished);
  await events.until('close');
  expect(events.reason).toBe('secret');
});

test('a dialer disconnects from an address that responds with a large message', async () => {
  const server = new WebSocketServer(loopback);
  server.on('connection', (socket) => socket.on('error', () => {}).send(Buffer.alloc(2 ** 20)));
  await once(server, 'listening');
  cleanups.add(() => server.close());
  const events = new Recorder();
  const connection = new WebSocketTransport({}).dial(`ws://127.0.0.1:${portOf(server.address())}`);
  cleanups.add(() => connection.destroy('Test over'));
  connection.attach(events);
  await eventually(() => expect(events.events.length).toBeGreaterThan(1));
  expect(events).toMatchObject({ ...tooMuch, events: ['open', 'close'] });
});

test('peers and observers may send any amount once they have authenticated', async () => {
  const secret = '5be1f0c2a7d94e38b6015c9f7a2d8e43';
  const addresses: string[] = [];
  const options = { discover: () => addresses, discoveryDelay: 0, logger: false, secret } as const;
  const voter = await createPeer({ ...options, listen: loopback });
  const url = voter.url ?? expect.unreachable();
  addresses.push(new URL(url).host);
  await voter.ready();
  const member = await createPeer({ ...options, listen: loopback });
  addresses.push(new URL(member.url ?? '').host);
  await member.ready();
  const observer = await createObserver({ url, secret });
  for (const each of [observer, member, voter]) cleanups.add(() => each.close());
  const warnings: unknown[] = [];
  for (const peer of [voter, member]) peer.on('warning', (warning) => warnings.push(warning));
  for (let count = 0; count < 150; count++) {
    await member.acquire(String(count).padEnd(1_000, '.'));
  }
  expect((await observer.locks({ limit: 150 })).locks).toHaveLength(150);
  expect(warnings).toEqual([]);
});
