/** Only the exit of a hung process shows as a reset, with real sockets (rule 13.8). */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { ExitWatches } from '../../../src/peer/discovery/exit-watches.ts';
import { NodeRuntime } from '../../../src/peer/runtime/node-runtime.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { eventually } from '../../support/eventually.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { Cleanups, loopback, portOf } from '../../support/sockets.ts';

const cleanups = new Cleanups();
afterEach(() => cleanups.run());

const handshakeTimeoutMs = 50;

/** Watches the voter `a` at a port. `dials` returns the connections that were opened so far. */
function watch(port, tls = null) {
  const transport = new WebSocketTransport({ limits: { handshakeTimeoutMs }, ...(tls && { tls }) });
  const dial = vi.spyOn(transport, 'dial');
  const runtime = new NodeRuntime({ storage: null, transport, watcher: null, isAlone: false });
  const watches = new ExitWatches({ options: { secrets: [], tls }, runtime });
  cleanups.add(() => watches.close());
  watches.follow(new Map([[`127.0.0.1:${port}`, 'a']]));
  return { watches, dials: () => dial.mock.results.map(({ value }) => value) };
}

async function listen(onConnection) {
  const server = createServer((socket) => onConnection(socket.on('error', () => {}).resume()));
  await once(server.listen(loopback), 'listening');
  cleanups.add(() => server.close());
  return server;
}

const certificate = issueCertificate({ from: 0, to: Date.now() + 86_400_000 }).tls;
const mutualTls = { ...certificate, ca: certificate.cert };

/** Each program creates `server`, and calls `hang` at a different point of a connection. */
const hangs = {
  'before it accepts': `
    const server = require('node:net').createServer();
    server.once('listening', () => setImmediate(hang));`,
  'after the upgrade': `
    const server = require('node:http').createServer();
    new (require('ws').WebSocketServer)({ server }).on('connection', hang);`,
  'after it asks for the client certificate': `
    const options = { ...${JSON.stringify(mutualTls)}, requestCert: true };
    const server = require('node:tls').createServer(options);
    server.once('keylog', () => setImmediate(hang));`,
};

const startServer = `
  const print = (line) => require('node:fs').writeSync(1, line + '\\n');
  function hang() {
    print('hung');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
  }
  server.listen(0, '127.0.0.1', () => print(server.address().port));`;

const schemes = [
  ['ws', null],
  ['wss', mutualTls],
];

test.each([
  ['ws', 'before it accepts', null],
  ['ws', 'after the upgrade', null],
  ['wss', 'before it accepts', mutualTls],
  ['wss', 'after it asks for the client certificate', mutualTls],
])('over %s, a process that hangs %s is reset only once it is killed', async (_, when, tls) => {
  const child = spawn(process.execPath, ['-e', hangs[when] + startServer]);
  cleanups.add(() => child.kill('SIGKILL'));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const { dials, watches } = watch(Number((await lines.next()).value), tls);
  expect((await lines.next()).value).toBe('hung');
  await eventually(() => expect(dials()[0].wasAccepted).toBe(true));
  await sleep(4 * handshakeTimeoutMs);
  expect([...watches.reset]).toEqual([]);
  child.kill('SIGKILL');
  await eventually(() => expect([...watches.reset]).toEqual(['a']));
});

test('a reset does not count once the host accepts the next connection', async () => {
  let count = 0;
  const server = await listen((socket) => {
    if (++count === 1) socket.once('data', () => socket.resetAndDestroy());
  });
  const { dials, watches } = watch(portOf(server.address()));
  await eventually(() => expect(dials()[1]?.wasAccepted).toBe(true));
  expect(dials()[0].wasReset).toBe(true);
  expect([...watches.reset]).toEqual([]);
});

test.each(schemes)('over %s, an orderly close before a refusal is no reset', async (_, tls) => {
  const server = await listen((socket) => {
    server.close();
    socket.once('data', () => socket.destroy());
  });
  const { dials, watches } = watch(portOf(server.address()), tls);
  await eventually(() => expect(dials()).toHaveLength(2));
  expect([...watches.reset]).toEqual([]);
});

test('the connection closes once the voter is no longer in doubt', async () => {
  const sockets = [];
  const server = await listen((socket) => sockets.push(socket));
  const { watches } = watch(portOf(server.address()));
  await eventually(() => expect(sockets).toHaveLength(1));
  watches.follow(new Map());
  await once(sockets[0], 'close');
  expect([...watches.reset]).toEqual([]);
});
