/**
 * A peer on the application's HTTP server handles only its own connections. All other requests work
 * as they would without the peer.
 */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { connect } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { Cleanups, deadUrl, failureOf, type Listening, portOf } from '../../support/sockets.ts';
import { Recorder } from '../../support/transport-suite.ts';

describe('a shared HTTP server', () => {
  const cleanups = new Cleanups();
  let server: Server;
  let host = '';

  beforeEach(async () => {
    server = createServer(async (request, response) => {
      const body = (await request.toArray()).join('');
      response.end(`${request.method} ${request.url} ${body}`);
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    host = `127.0.0.1:${portOf(server.address())}`;
    cleanups.add(() => {
      server.close();
      server.closeAllConnections();
    });
  });
  afterEach(() => cleanups.run());

  function share(path: string): Promise<Listening> {
    return cleanups.listen(new WebSocketTransport({ listen: { server, path } }));
  }

  /** Dials this path, and returns `open` or the reason for the failure. */
  async function dial(path: string): Promise<string> {
    const events = new Recorder();
    const connection = new WebSocketTransport({}).dial(`ws://${host}${path}`);
    connection.attach(events);
    await Promise.race([events.until('open'), events.until('close')]);
    cleanups.add(() => connection.destroy('Test over'));
    return events.reason ?? 'open';
  }

  /** Sends a request with these headers, and returns the first and last line of the response. */
  async function answerTo(head: string, body = ''): Promise<string> {
    const socket = connect(portOf(server.address()), '127.0.0.1');
    socket.write(`${head}\r\nHost: a\r\nContent-Length: ${body.length}\r\n`);
    socket.end(`Connection: Upgrade, close\r\n\r\n${body}`);
    const lines = (await socket.toArray()).join('').split('\r\n');
    return `${lines[0]} / ${lines.at(-1)}`;
  }

  test('serves the peer at its path, and plain requests reach the application', async () => {
    const { accepted, listener } = await share('/locks');
    expect(listener.url).toBe(`ws://${host}/locks`);
    expect(await dial('/locks')).toBe('open');
    expect(accepted).toHaveLength(1);
    expect(await (await fetch(`http://${host}/locks`)).text()).toBe('GET /locks ');
    await listener.close();
    expect(await dial('/locks')).toMatch(/^a different service responded with HTTP 200/);
  });

  test('that responds with 404 makes the dialer suggest checking the path', async () => {
    server
      .removeAllListeners('request')
      .on('request', (_, response) => response.writeHead(404).end());
    expect(await dial('/lock')).toBe('a different service responded with HTTP 404; check the path');
  });

  test.each(['before', 'after'])('allows a WebSocketServer %s the peer', async (when) => {
    const serveChat = (): void => {
      const chat = new WebSocketServer({ server, path: '/chat' });
      chat.on('connection', (socket) => socket.send('welcome'));
    };
    if (when === 'before') serveChat();
    const { accepted } = await share('/locks');
    if (when === 'after') serveChat();
    expect(await dial('/locks')).toBe('open');
    expect(accepted).toHaveLength(1);
    const client = new WebSocket(`ws://${host}/chat`);
    cleanups.add(() => client.terminate());
    const [welcome] = await once(client, 'message');
    expect(String(welcome)).toBe('welcome');
  });

  test('serves several peers on different paths, but not two on the same path', async () => {
    await Promise.all([share('/one'), share('/two')]);
    expect([await dial('/one'), await dial('/two')]).toEqual(['open', 'open']);
    expect(await dial('/three')).toMatch(/^a different service responded with HTTP 200/);
    expect(await failureOf(share('/one'))).toMatchObject({
      code: 'ERR_CONFIG',
      field: 'listen.path',
      message: expect.stringContaining(
        'another peer already uses the path /one on this HTTP server',
      ),
    });
  });

  test('serves requests that offer a different protocol, as HTTP/2 clients do', async () => {
    await share('/');
    expect(await answerTo('GET /api HTTP/1.1\r\nUpgrade: h2c')).toBe('HTTP/1.1 200 OK / GET /api ');
    const post = await answerTo('POST / HTTP/1.1\r\nUpgrade: h2c', 'some body');
    expect(post).toBe('HTTP/1.1 200 OK / POST / some body');
  });

  test('can close while peers are linked, and its peer keeps its locks', async () => {
    const servers = [1, 2, 3].map(() => createServer().listen(0, '127.0.0.1'));
    await Promise.all(servers.map((one) => once(one, 'listening')));
    const ids = ['a', 'b', 'c'];
    const urls = servers.map((one) => `ws://127.0.0.1:${portOf(one.address())}`);
    const voters = Object.fromEntries(ids.map((id, at) => [id, urls[at] ?? '']));
    const common = { voters, insecure: true, logger: false } as const;
    const peers = await Promise.all(
      servers.map((one, at) => createPeer({ ...common, id: ids[at], listen: { server: one } })),
    );
    cleanups.add(() => Promise.all(peers.map((peer) => peer.close())));
    cleanups.add(() => servers.map((one) => one.close()));
    const [a, b] = peers;
    const lock = await a?.acquire('x');
    const [first] = servers;
    first?.close();
    await once(first ?? server, 'close');
    expect(lock?.held).toBe(true);
    await lock?.release();
    await using next = await b?.acquire('x');
    expect(next?.held).toBe(true);
  });

  test('that is not listening is named as the reason why the peer is not ready', async () => {
    const options = { id: 'a', voters: { a: 'ws://127.0.0.1:1', b: await deadUrl() } };
    const listen = { server: createServer() };
    const peer = await createPeer({ ...options, listen, insecure: true, logger: false });
    cleanups.add(() => peer.close());
    const error = await failureOf(peer.ready({ signal: AbortSignal.timeout(20) }));
    const cause = error instanceof DOMException ? error.cause : undefined;
    expect(String(cause)).toContain('the HTTP server in listen.server is not listening yet');
  });

  test('refuses web pages, which browsers let connect to any machine', async () => {
    const { accepted } = await share('/locks');
    const page = new WebSocket(`ws://${host}/locks`, { origin: 'https://example.org' });
    const [error] = await once(page, 'error');
    expect(String(error)).toContain('Unexpected server response: 403');
    expect(accepted).toEqual([]);
  });
});
