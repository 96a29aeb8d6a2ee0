/**
 * `WebSocketTransport` passes the common transport suite, and reports problems with ports, URLs and
 * servers.
 */

import { once } from 'node:events';
import { createServer, Server } from 'node:http';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { ConfigError } from '../../../src/peer/api/errors.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { eventually } from '../../support/eventually.ts';
import { Cleanups, deadUrl, failureOf, loopback, portOf, upgraded } from '../../support/sockets.ts';
import { describeTransport, Recorder } from '../../support/transport-suite.ts';

describeTransport('WebSocketTransport', async () => ({
  dialling: new WebSocketTransport({}),
  listening: new WebSocketTransport({ listen: loopback }),
  deadUrl: await deadUrl(),
  messageBytesMax: 1024 * 1024,
}));

describe('WebSocketTransport', () => {
  const cleanups = new Cleanups();
  afterEach(() => cleanups.run());

  test('listens although the host takes the first HTTP server, as Passenger does', async () => {
    Server.prototype.listen = () => expect.unreachable('The host has taken the server');
    onTestFinished(() => void delete Server.prototype.listen);
    const { listener } = await cleanups.listen(new WebSocketTransport({ listen: loopback }));
    expect(listener.url).toMatch(/^ws:\/\/127\.0\.0\.1:\d+/);
  });

  test('reports that a port is in use, and suggests a fix', async () => {
    const { listener } = await cleanups.listen(new WebSocketTransport({ listen: loopback }));
    const port = Number(new URL(listener.url).port);
    const limits = { portTimeoutMs: 200 };
    const second = new WebSocketTransport({ listen: { host: '127.0.0.1', port }, limits });
    const error = await failureOf(second.listen(() => {}));
    expect(error).toBeInstanceOf(ConfigError);
    expect(error).toMatchObject({
      code: 'ERR_CONFIG',
      field: 'listen.port',
      message:
        `Cannot listen on 127.0.0.1:${port}: the port is still in use after 0.2 s. ` +
        'Either stop the program that is using it or choose a different port (0 picks a free port)',
    });
  });

  test('waits for a port that the previous process of an instance is still using', async () => {
    const old = createServer().listen(0, '127.0.0.1');
    await once(old, 'listening');
    const port = portOf(old.address());
    const listening = cleanups.listen(new WebSocketTransport({ listen: { ...loopback, port } }));
    const warnings: Error[] = [];
    const onWarning = (warning: Error): void => void warnings.push(warning);
    process.on('warning', onWarning);
    cleanups.add(() => process.off('warning', onWarning));
    setTimeout(() => old.close(), 1_200);
    expect((await listening).listener.url).toBe(`ws://127.0.0.1:${port}`);
    expect(warnings).toEqual([]);
  });

  test('reports that no network interface has the address', async () => {
    const transport = new WebSocketTransport({ listen: { host: '192.0.2.1', port: 0 } });
    expect(await failureOf(transport.listen(() => {}))).toMatchObject({
      code: 'ERR_CONFIG',
      field: 'listen.host',
      message:
        'Cannot listen on 192.0.2.1:0: ' +
        'no network interface on this host has the address 192.0.2.1; ' +
        "use one of this host's addresses",
    });
  });

  test('times out a dial that gets no response', async () => {
    const silent = createServer().on('upgrade', () => {});
    silent.listen(0, '127.0.0.1');
    await once(silent, 'listening');
    cleanups.add(() => {
      silent.close();
      silent.closeAllConnections();
    });
    const transport = new WebSocketTransport({ limits: { handshakeTimeoutMs: 50 } });
    const connection = transport.dial(`ws://127.0.0.1:${portOf(silent.address())}`);
    const events = new Recorder();
    connection.attach(events);
    await events.until('close');
    expect(events.reason).toBe('Opening handshake has timed out');
  });

  test.each(['', 'nonsense', 'ftp://a', 'ws://127.0.0.1:1/#a'])('fails to dial %j', async (url) => {
    const events = new Recorder();
    const connection = new WebSocketTransport({}).dial(url);
    connection.attach(events);
    expect(events.events).toEqual([]);
    await events.until('close');
    expect(events.reason).toContain(`Cannot connect to ${url}`);
  });

  test('destroys a dial that is in progress', async () => {
    const { listener } = await cleanups.listen(new WebSocketTransport({ listen: loopback }));
    const events = new Recorder();
    const connection = new WebSocketTransport({}).dial(listener.url);
    connection.attach(events);
    connection.destroy('Changed our mind');
    await events.until('close');
    expect(events).toMatchObject({ events: ['close'], reason: 'Changed our mind' });
  });

  test('closes within the timeout even if the other end is unresponsive', async () => {
    const limits = { closeTimeoutMs: 50 };
    const { listener, accepted } = await cleanups.listen(
      new WebSocketTransport({ listen: loopback, limits }),
    );
    const socket = await upgraded(listener.url);
    await eventually(() => expect(accepted.length).toBeGreaterThan(0));
    accepted[0]?.connection.close('Enough');
    await accepted[0]?.events.until('close');
    socket.destroy();
  });

  test('has no url while a shared server does not listen', async () => {
    const server = createServer();
    const { listener } = await cleanups.listen(
      new WebSocketTransport({ listen: { server, path: '/' } }),
    );
    expect(listener.url).toBe('');
  });
});
