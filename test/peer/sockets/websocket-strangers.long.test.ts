/**
 * The WebSocket transport with misbehaving clients, with and without TLS.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { ConfigError } from '../../../src/peer/api/errors.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { isForServersOnly } from '../../../src/peer/sockets/secure-options.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { eventually } from '../../support/eventually.ts';
import { Cleanups, loopback, upgraded } from '../../support/sockets.ts';
import { Recorder } from '../../support/transport-suite.ts';

const cleanups = new Cleanups();
afterEach(() => cleanups.run());

function listen(options: ConstructorParameters<typeof WebSocketTransport>[0] = {}) {
  return cleanups.listen(new WebSocketTransport({ listen: loopback, ...options }));
}

function socketTo(listener: { readonly url: string }): Socket {
  return connect(Number(new URL(listener.url).port), loopback.host);
}

describe('WebSocketTransport', () => {
  test('refuses a text message, and blames the sender', async () => {
    const { listener, accepted } = await listen();
    const socket = new WebSocket(listener.url);
    await once(socket, 'open');
    socket.send('hello');
    await once(socket, 'close');
    await accepted[0]?.events.until('close');
    expect(accepted[0]?.events).toMatchObject({
      events: ['close'],
      misused: true,
      reason: 'The other end sent text',
    });
  });

  test.each([
    ['an unmasked frame', [0x82, 0x01, 0x00]],
    ['a reserved opcode', [0x83, 0x80, 0, 0, 0, 0]],
    ['an oversized length without a payload', [0x82, 0xff, 0, 0, 0, 9, 0, 0, 0, 0]],
    ['a compressed frame', [0xc2, 0x81, 0, 0, 0, 0, 1]],
  ])('refuses %s', async (_, bytes) => {
    const { listener, accepted } = await listen();
    const socket = await upgraded(listener.url);
    socket.write(Buffer.from(bytes));
    await eventually(() => expect(accepted.length).toBeGreaterThan(0));
    await accepted[0]?.events.until('close');
    expect(accepted[0]?.events).toMatchObject({ events: ['close'], misused: true });
    socket.destroy();
  });

  test('refuses a message in very many fragments', async () => {
    const { listener, accepted } = await listen();
    const socket = await upgraded(listener.url);
    socket.write(Buffer.from([0x02, 0x80, 0, 0, 0, 0]));
    for (let count = 0; count < 200; count++) socket.write(Buffer.from([0x00, 0x80, 0, 0, 0, 0]));
    await eventually(() => expect(accepted.length).toBeGreaterThan(0));
    await accepted[0]?.events.until('close');
    expect(accepted[0]?.events).toMatchObject({ misused: true });
    socket.destroy();
  });

  test('survives a connection that is cut in the middle of a frame', async () => {
    const { listener, accepted } = await listen();
    const socket = await upgraded(listener.url);
    socket.write(Buffer.from([0x82, 0x8a, 0, 0, 0, 0, 1, 2]));
    await eventually(() => expect(accepted.length).toBeGreaterThan(0));
    socket.resetAndDestroy();
    await accepted[0]?.events.until('close');
    expect(accepted[0]?.events.misused).toBe(false);
  });

  test('survives handlers that throw', async () => {
    const { listener } = await listen();
    const connection = new WebSocketTransport({}).dial(listener.url);
    const reason = await new Promise((resolve) => {
      connection.attach({
        onOpen() {
          throw new Error('Oh');
        },
        onMessage() {},
        onClose(reason) {
          resolve(reason);
          throw new Error('No');
        },
      });
    });
    expect(reason).toBe('Oh');
  });

  test('survives plain HTTP requests and garbage', async () => {
    const { listener, accepted } = await listen();
    expect((await fetch(listener.url.replace('ws:', 'http:'))).status).toBe(426);
    const socket = socketTo(listener);
    socket.write('garbage\r\n\r\n');
    await once(socket.resume(), 'close');
    expect(accepted).toEqual([]);
  });

  test('closes the oldest socket when too many have sent nothing', async () => {
    const { listener } = await listen({ limits: { strangersMax: 3 } });
    const sockets: Socket[] = [];
    for (let count = 0; count < 3; count++) {
      const socket = socketTo(listener);
      sockets.push(socket);
      await once(socket, 'connect');
    }
    const first = once(sockets[0]?.resume() ?? expect.unreachable(), 'close');
    sockets.push(socketTo(listener));
    await first;
    const connection = new WebSocketTransport({}).dial(listener.url);
    const events = new Recorder();
    connection.attach(events);
    await events.until('open');
    connection.destroy('Test over');
    for (const socket of sockets) socket.destroy();
  });

  test('of a fixed voter keeps as many idle sockets as strangersMax allows', async () => {
    const peer = await createPeer({ listen: loopback, limits: { strangersMax: 400 } });
    onTestFinished(() => peer.close());
    const url = peer.url ?? expect.unreachable();
    const sockets = Array.from({ length: 300 }, () => socketTo({ url }).resume());
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    // This response arrives after the peer has accepted all sockets.
    await fetch(url.replace('ws:', 'http:'));
    expect(sockets.filter((socket) => !socket.readable).length).toBe(0);
    for (const socket of sockets) socket.destroy();
  });

  test('closes sockets that send nothing before the handshake timeout', async () => {
    const limits = { handshakeTimeoutMs: 100 };
    const { listener } = await listen({ limits });
    await once(socketTo(listener).resume(), 'close');
  });

  test('closes sockets that have not requested an upgrade when it stops listening', async () => {
    const { listener } = await listen();
    const socket = socketTo(listener);
    await once(socket, 'connect');
    const closed = once(socket.resume(), 'close');
    // If the server has not accepted the socket yet, it refuses the socket later.
    await setImmediate();
    await listener.close();
    await closed.catch(() => {});
  });
});

describe('WebSocketTransport with TLS', () => {
  const tls = readCertificate();
  const forServers = readCertificate('server-');

  test('links peers that present certificates from the same CA', async () => {
    const { listener, accepted } = await listen({ tls });
    expect(listener.url).toMatch(/^wss:\/\/127\.0\.0\.1:/);
    const events = new Recorder();
    const connection = new WebSocketTransport({ tls }).dial(listener.url);
    connection.attach(events);
    await events.until('open');
    await eventually(() => expect(accepted.length).toBeGreaterThan(0));
    connection.send(new Uint8Array([1]));
    await accepted[0]?.events.until('message');
    connection.destroy('Test over');
  });

  test('refuses a client without a certificate, and a listener with an untrusted one', async () => {
    const { listener, accepted } = await listen({ tls });
    const bare = new Recorder();
    new WebSocketTransport({}).dial(listener.url).attach(bare);
    await bare.until('close');
    expect(bare.reason).toMatch(/self-signed certificate/);

    const lenient = new WebSocket(listener.url, { rejectUnauthorized: false });
    await once(lenient, 'error');
    expect(accepted).toEqual([]);
  });

  test('uses renewed certificates for new connections, unless they are invalid', async () => {
    const { cert, key } = tls;
    const listening = new WebSocketTransport({ listen: loopback, tls: { cert, key } });
    const { listener } = await cleanups.listen(listening);
    const dialling = new WebSocketTransport({ tls });
    const outcome = async (): Promise<string | undefined> => {
      const events = new Recorder();
      const connection = dialling.dial(listener.url);
      connection.attach(events);
      await Promise.race([events.until('open'), events.until('close')]);
      connection.destroy('Test over');
      return events.reason;
    };
    expect(await outcome()).toBeUndefined();
    listening.setSecureContext({ cert: forServers.cert, key: forServers.key });
    expect(await outcome()).toMatch(/self-signed certificate/);
    dialling.setSecureContext(forServers);
    expect(await outcome()).toBeUndefined();
    expect(() => dialling.setSecureContext({ cert, key: forServers.key })).toThrow(ConfigError);
    expect(await outcome()).toBeUndefined();
  });

  test.each([
    [
      'drops ca',
      tls,
      { ...tls, ca: undefined },
      /"ca" is required because .* started with tls\.ca/,
    ],
    ['adds ca', { ...tls, ca: undefined }, tls, /"ca" was passed, but .* started without a CA/],
    ['has no certificate', tls, { ca: tls.ca }, /cert and key are required, but cert is missing/],
    ['has an empty key', tls, { ...tls, key: '' }, /cert and key are required, but key is missing/],
    ['is missing', tls, undefined, /but cert is missing/],
  ])('rejects a renewal that %s, and still links', async (_, first, renewal, message) => {
    const listening = new WebSocketTransport({ listen: loopback, tls: first });
    const { listener } = await cleanups.listen(listening);
    const renew = () => listening.setSecureContext(renewal as never);
    expect(renew).toThrow(ConfigError);
    expect(renew).toThrow(message);
    const events = new Recorder();
    const connection = new WebSocketTransport({ tls }).dial(listener.url);
    connection.attach(events);
    await events.until('open');
    connection.destroy('Test over');
  });

  test('detects a server-only certificate, which other listeners would refuse', () => {
    const { cert, key } = forServers;
    expect([forServers, { cert, key }, tls].map(isForServersOnly)).toEqual([true, false, false]);
  });

  test('survives garbage and a socket that sends nothing', async () => {
    const { listener } = await listen({ tls });
    const garbage = socketTo(listener);
    garbage.write('garbage\r\n\r\n');
    await once(garbage.resume(), 'close');
    const mute = socketTo(listener);
    await once(mute, 'connect');
    const closed = once(mute.resume(), 'close');
    const events = new Recorder();
    const connection = new WebSocketTransport({ tls }).dial(listener.url);
    connection.attach(events);
    await events.until('open');
    connection.destroy('Test over');
    await listener.close();
    await closed;
  });
});

/** A self-signed certificate for 127.0.0.1, for tests only. */
function readCertificate(kind = ''): { ca: Buffer; cert: Buffer; key: Buffer } {
  const cert = readFileSync(new URL(`../../support/certificates/${kind}cert.pem`, import.meta.url));
  const key = readFileSync(new URL(`../../support/certificates/${kind}key.pem`, import.meta.url));
  return { ca: cert, cert, key };
}
