/** Observers on real sockets. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createPeer, type Peer, type PeerOptions } from '../../../src/peer/index.ts';
import {
  createObserver,
  type Observer,
  type ObserverOptions,
} from '../../../src/tools/observer/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { textOf } from '../../support/sources.ts';
import { errorOf, warningsOf } from '../../support/waiting.ts';

const secret = 'the secret of this test';
const host = '127.0.0.1';
const timeout = 40_000;

async function start(options: PeerOptions = {}): Promise<Peer & { url: string }> {
  const listen = { host, port: 0 };
  const peer = await createPeer({
    id: 'a',
    voters: { a: '' },
    listen,
    secret,
    logger: false,
    ...options,
  });
  onTestFinished(() => peer.close());
  return peer as Peer & { url: string };
}

async function observe(options: ObserverOptions): Promise<Observer> {
  const observer = await createObserver({ secret, timeout, ...options });
  onTestFinished(() => observer.close());
  return observer;
}

async function serve(server: Server): Promise<string> {
  await once(server.listen(0, host), 'listening');
  onTestFinished(() => void server.close());
  return `ws://${host}:${(server.address() as AddressInfo).port}`;
}

const webServer = (): Promise<string> => serve(createServer((_, response) => response.end()));
const deadUrl = async (): Promise<string> => `ws://${host}:${await freePorts(1)}`;

async function threeVoters(options: PeerOptions = {}) {
  const [a = 0, b = 0, c = 0] = await freePorts(3);
  const voters = { a: `ws://${host}:${a}`, b: `ws://${host}:${b}`, c: `ws://${host}:${c}` };
  const open = (id: string, port: number) =>
    start({ id, voters, listen: { host, port }, ...options });
  const peers = await Promise.all([open('a', a), open('b', b), open('c', c)]);
  const states = () => peers.flatMap((peer) => peer.status().voters.map(({ state }) => state));
  await vi.waitUntil(() => states().every((state) => state === 'voting'), { timeout });
  return peers;
}

test('an observer reports, probes, lists and steals without warnings or voter events', async () => {
  const [a, b, c] = await threeVoters({ allowSteal: true });
  const warnings = [a, b, c].map(warningsOf);
  const changed = vi.fn();
  for (const peer of [a, b, c]) peer.on('voter', changed);
  const observer = await observe({ url: a.url });
  const lock = await b.acquire('x');
  const waiting = c.acquire('x');
  const report = await observer.report({ probe: true });
  const { version } = JSON.parse(textOf('package.json'));
  const healthy = { versions: { lockmesh: version }, probes: [{ code: null }, { code: null }] };
  expect(report.peers).toMatchObject(
    [a, b, c].map(({ id, url }) => ({ id, address: url, report: healthy })),
  );
  expect(JSON.stringify(report)).not.toContain(secret);
  expect((await observer.locks()).locks).toMatchObject([
    { name: 'x', holders: [{ peer: 'b', token: lock.token }], waiters: [{ peer: 'c' }] },
  ]);
  expect(await observer.steal('x')).toMatchObject({ outcome: 'taken', from: ['b'], next: 'c' });
  expect([lock.held, (await waiting).held]).toEqual([false, true]);
  expect(warnings.flat()).toEqual([]);
  expect(changed).not.toHaveBeenCalled();
});

test('an observer moves to the next url when its voter closes', async () => {
  const [a, b] = await threeVoters();
  const observer = await observe({ url: [await deadUrl(), a.url, b.url] });
  expect((await observer.report()).from).toBe('a');
  await a.close();
  const report = await vi.waitFor(() => observer.report(), { timeout });
  expect(report).toMatchObject({ from: 'b', peers: [{ missing: 'unreachable' }, {}, {}] });
});

test('links and probes report an error code for each kind of wrong URL', async () => {
  const other = await start({ id: 'x', voters: { x: '' } });
  const locked = await start({ id: 'e', voters: { e: '' }, secret: 'another secret' });
  const a = await start({
    voters: { a: '', b: await deadUrl(), c: await webServer(), d: other.url, e: locked.url },
  });
  const observer = await observe({ url: a.url });
  const codes = ['connection-refused', 'other-service', 'wrong-peer', 'secret'];
  const faults = codes.map((code) => ({ code }));
  const own = async () => (await observer.report({ probe: true })).peers[0]?.report;
  await expect.poll(own, { timeout }).toMatchObject({ links: faults, probes: faults });
});

test('each connection failure has its own error code', async () => {
  const { url } = await start();
  const dead = await deadUrl();
  const silent = await serve(createTcpServer((socket) => socket.on('error', () => {}).resume()));
  const cases: [ObserverOptions, object][] = [
    [{ url: dead }, { code: 'unreachable', fault: 'connection-refused' }],
    [
      { url: silent, timeout: 20 },
      { code: 'unreachable', fault: 'timeout' },
    ],
    [
      { url: [dead, url], secret: 'another secret' },
      { code: 'secret', peer: 'a', url },
    ],
    [{ url, secret: undefined }, { code: 'secret' }],
    [{ url: await webServer() }, { code: 'other-service' }],
    [{ url: url.replace('ws', 'wss') }, { code: 'unreachable', fault: 'tls' }],
  ];
  for (const [options, error] of cases)
    expect(await errorOf(observe(options))).toMatchObject(error);
});

test('a mesh with certificates needs a certificate from the observer', async () => {
  const cert = textOf('test/support/certificates/cert.pem');
  const tls = { ca: cert, cert, key: textOf('test/support/certificates/key.pem') };
  const { url } = await start({ tls });
  expect((await (await observe({ url, tls })).report()).from).toBe('a');
  expect(await errorOf(observe({ url }))).toMatchObject({ fault: 'tls' });
});

test('NODE_TLS_REJECT_UNAUTHORIZED=0 does not disable the check against tls.ca', async () => {
  vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
  onTestFinished(() => void vi.unstubAllEnvs());
  const cert = textOf('test/support/certificates/cert.pem');
  const tls = { ca: cert, cert, key: textOf('test/support/certificates/key.pem') };
  const { url } = await start({ tls });
  const ca = textOf('test/support/certificates/server-cert.pem');
  expect(await errorOf(observe({ url, tls: { ...tls, ca } }))).toMatchObject({ fault: 'tls' });
});

test.each([
  [{ url: [] }, 'url must be at least one URL'],
  [{ url: 'http://127.0.0.1' }, 'url must be a URL such as'],
  [{ url: 'ws://127.0.0.1/\u001b' }, 'url must be a URL such as'],
  [{ url: 'ws://127.0.0.1', secret: 'short' }, 'secret must be'],
  [{ url: 'ws://127.0.0.1', timeout: 0 }, 'timeout must be'],
  [{ urls: [] }, 'urls is an unknown option. Did you mean url?'],
])('the options %j are rejected', async (options, message) => {
  const creating = createObserver(options as ObserverOptions);
  await expect(creating).rejects.toThrow(`Cannot create observer: ${message}`);
});

test('reports and errors never show the password or the query string of a URL', async () => {
  const withSecrets = (url: string) => `${url.replace('//', '//me:hunter2@')}/?key=a@hunter2`;
  const ports = await freePorts(2);
  const [a = '', b = ''] = ports.map((port) => `ws://${host}:${port}`);
  const silent = await serve(createTcpServer((socket) => socket.on('error', () => {}).resume()));
  const voters = { a: withSecrets(a), b: withSecrets(b), c: withSecrets(silent) };
  const [peer] = await Promise.all(
    ports.map((port, at) => start({ id: 'ab'[at], voters, lease: 2_000, listen: { host, port } })),
  );
  const observer = await observe({ url: a, timeout: 4_000 });
  const report = await vi.waitFor(
    async () => {
      const made = await observer.report({ probe: true });
      expect(made.peers.map(({ address }) => address)).toEqual([`${a}/`, `${b}/`, `${silent}/`]);
      expect(made.peers[1]?.report?.probes).toHaveLength(2);
      expect(made.peers[0]?.report?.status.voters[2]?.reason).toContain('did not respond');
      return made;
    },
    { timeout },
  );
  const failures = [
    observe({ url: withSecrets(await deadUrl()) }),
    start({ voters: { a: '', b: withSecrets('http://b') } }),
  ];
  const messages = await Promise.all(failures.map(async (each) => String(await errorOf(each))));
  expect(JSON.stringify([report, messages])).not.toContain('hunter2');
  expect(peer?.status().voters[1]?.url).toBe(voters.b);
});
