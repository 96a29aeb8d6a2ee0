/** Each faulty setup causes a warning with a fix, and no split brain. */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { eventually, soon } from '../../support/eventually.ts';
import { freePorts } from '../../support/free-ports.ts';
import {
  expectNoMesh,
  expectOneMesh,
  foundedAt,
  listOf,
  onPort,
  shortLease,
  startWatched,
} from '../../support/real-peers.ts';
import { answerLookUps } from '../sources/real-sources.ts';

test.each<[string, () => unknown, string]>([
  ['throws', () => Promise.reject(new Error('HTTP 403')), 'failed (HTTP 403). Check'],
  ['hangs', () => new Promise(() => {}), 'did not return a result within 5 s. Check'],
  ['returns junk', () => ['billing:7400'], 'returned "billing:7400" at index 0. Return'],
])('a peer whose function %s waits, and joins once it works', async (_what, broken, words) => {
  const [first = 0, second = 0] = await freePorts(2);
  const running = await startWatched(onPort(first, listOf([first])));
  const lock = await running.peer.acquire('x');
  let list = broken;
  const late = await startWatched(onPort(second, () => list() as string[]));
  await expectNoMesh(late, 'no-list', `Cannot form a mesh: the discover function ${words}`);
  list = listOf([first, second]);
  await expectOneMesh([running, late]);
  expect(lock.held).toBe(true);
});

test('a peer whose name does not resolve starts, and waits', async () => {
  answerLookUps(() => 'ENOTFOUND');
  const [port = 0] = await freePorts(1);
  const started = await startWatched(onPort(port, `peers.test:${port}`));
  await expectNoMesh(started, 'no-list', 'peers.test does not resolve (ENOTFOUND). Check the name');
});

test('a peer whose name later resolves to loopback does not bootstrap', async () => {
  let answer: string | string[] = 'ENOTFOUND';
  answerLookUps(() => answer);
  const [port = 0] = await freePorts(1);
  const started = await startWatched(onPort(port, `peers.test:${port}`));
  answer = ['127.0.0.1'];
  await expectNoMesh(started, 'no-list', 'peers.test resolves to a loopback address');
});

test('a peer that the address list omits does not bootstrap', async () => {
  const started = await startWatched(onPort(0, () => []));
  await expectNoMesh(started, 'not-listed', 'Cannot form a mesh');
});

test('an instance with a wrong secret neither bootstraps nor disturbs the mesh', async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const ports = [first];
  const running = await startWatched(onPort(first, listOf(ports)));
  const lock = await running.peer.acquire('x');
  ports.push(second);
  const odd = await startWatched({ ...onPort(second, listOf(ports)), secret: 'the wrong secret' });
  await expectNoMesh(odd, 'silent-address', 'secret');
  expect(lock.held).toBe(true);
  expect(JSON.stringify([odd.warnings, running.warnings])).not.toMatch(/right-secret|wrong secret/);
});

test('a peer does not bootstrap until a listed peer with fixed voters has closed', async () => {
  const [first = 0, second = 0] = await freePorts(2);
  const { listen, secret } = onPort(first, undefined);
  const voters = { a: `ws://127.0.0.1:${first}` };
  const fixed = await startWatched({
    id: 'a',
    voters,
    members: true,
    lease: shortLease,
    listen,
    secret,
  });
  const ports = [first, second];
  const started = await startWatched(onPort(second, listOf(ports)));
  await expectNoMesh(started, 'silent-address', 'a is running without the "discover" option');
  await fixed.peer.close();
  ports.shift();
  await expectOneMesh([started]);
});

test('a peer whose port is in use does not bootstrap until it gets the port', async () => {
  const [port = 0] = await freePorts(1);
  const other = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const started = await startWatched(onPort(port, listOf([port])));
  await expectNoMesh(
    started,
    'port-in-use',
    "Cannot form a mesh: this peer's port is already in use",
  );
  other.close();
  await expectOneMesh([started]);
});

test('a peer whose port a different peer uses can lock, and later gets port and vote', async () => {
  const [port = 0] = await freePorts(1);
  const old = await startWatched(onPort(port, listOf([port])));
  await old.peer.ready();
  const next = await startWatched(onPort(port, listOf([port])));
  await expectOneMesh([old, next]);
  expect(next.peer.status().voters.map(({ id }) => id)).toEqual([old.peer.id]);
  const { token } = await old.peer.acquire('x');
  await old.peer.close();
  expect((await next.peer.acquire('x')).token).toBeGreaterThan(token);
  await eventually(() => expect(next.peer.url).toBe(`ws://127.0.0.1:${port}`), soon);
  expect(foundedAt(next)).not.toBeNull();
});

test('createPeer rejects if listening fails for a reason other than a port in use', async () => {
  const options = { ...onPort(0, () => []), tls: { cert: '-----BEGIN x', key: '-----BEGIN x' } };
  await expect(startWatched(options)).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'tls' });
});
