/** Only the exit of a hung process shows as a reset, with real sockets (rule 13.8). */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { ExitWatches } from '../../../src/peer/discovery/exit-watches.ts';
import { NodeRuntime } from '../../../src/peer/runtime/node-runtime.ts';
import { WebSocketTransport } from '../../../src/peer/sockets/websocket-transport.ts';
import { eventually } from '../../support/eventually.ts';
import { Cleanups, loopback, portOf } from '../../support/sockets.ts';

const cleanups = new Cleanups();
afterEach(() => cleanups.run());

const handshakeTimeoutMs = 50;

/** Watches the voter `a` at a port. `dials` returns the connections that were opened so far. */
function watch(port, tls = null) {
  const transport = new WebSocketTransport({ limits: { handshakeTimeoutMs } });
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

const hungServer = `
  const server = require('node:net').createServer().listen(0, '127.0.0.1', () => {
    require('node:fs').writeSync(1, String(server.address().port));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
  });`;

const schemes = [
  ['ws', null],
  ['wss', {}],
];

test.each(schemes)('over %s, a hung process is reset only once it is killed', async (_, tls) => {
  const child = spawn(process.execPath, ['-e', hungServer]);
  cleanups.add(() => child.kill('SIGKILL'));
  const { dials, watches } = watch(Number(await once(child.stdout, 'data')), tls);
  await eventually(() => expect(dials()[0].wasAccepted).toBe(true));
  await sleep(4 * handshakeTimeoutMs);
  expect([...watches.reset]).toEqual([]);
  child.kill('SIGKILL');
  await eventually(() => expect([...watches.reset]).toEqual(['a']));
});

test('a reset does not count once the host accepts the next connection', async () => {
  let count = 0;
  const server = await listen((socket) => ++count === 1 && socket.resetAndDestroy());
  const { dials, watches } = watch(portOf(server.address()));
  await eventually(() => expect(dials()[1]?.wasAccepted).toBe(true));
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
