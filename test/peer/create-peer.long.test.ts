/** The options of `createPeer` take effect on real sockets and a real disk. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { createPeer, type Peer, type PeerOptions } from '../../src/peer/index.ts';
import { freePorts } from '../support/free-ports.ts';
import { createTestPeer } from '../support/real-peers.ts';

const ids = ['a', 'b', 'c'];
const host = '127.0.0.1';
const secret = 'what all of us know';
const pem = (name: string): Buffer => readFileSync(`test/support/certificates/${name}.pem`);
const tls = { ca: pem('cert'), cert: pem('cert'), key: pem('key') };

let ports: readonly number[];
beforeEach(async () => {
  ports = await freePorts(ids.length);
});

async function open(id: string, options: PeerOptions = {}): Promise<Peer> {
  const urls = ids.map((id, at) => [id, `${options.tls ? 'wss' : 'ws'}://${host}:${ports[at]}`]);
  const listen = { host, port: ports[ids.indexOf(id)] ?? 0 };
  const own = { id, listen, voters: Object.fromEntries(urls) };
  return await createTestPeer({ ...own, secret, ...options });
}

function refusalAt(peer: Peer): Promise<string> {
  return new Promise((resolve) => {
    peer.on('warning', ({ type, message }) => type === 'refused' && resolve(message));
  });
}

test.each<[string, PeerOptions, PeerOptions]>([
  ['one secret in common', { secret: ['the new secret', secret] }, {}],
  ['certificates from the same CA', { tls, secret: undefined }, { tls, secret: undefined }],
])('peers with %s exclude each other', async (_, own, others) => {
  const [a, b] = await Promise.all([open('a', own), open('b', others), open('c', others)]);
  await Promise.all([a.acquire('x'), b.ready()]);
  expect(await b.tryAcquire('x')).toBeNull();
  expect(a.url).toMatch(own.tls ? /^wss:/ : /^ws:/);
});

test.each<PeerOptions>([
  { voters: { a: '' } },
  { lease: 2_000 },
  { quorum: 3 },
  { maxClockDrift: 0.05 },
])('a voter that restarts with %j keeps the options and the locks of its mesh', async (options) => {
  const [old, b] = await Promise.all([open('a'), open('b'), open('c')]);
  await Promise.all([b.acquire('x'), old.ready()]);
  await old.close();
  const a = await open('a', options);
  await a.ready();
  expect(a.status()).toMatchObject({ quorum: 2, replicas: 3, voters: ids.map((id) => ({ id })) });
  expect(await a.tryAcquire('x')).toBeNull();
});

test.each<PeerOptions>([{ secret: 'another secret' }, { mesh: 'another' }])(
  'a peer with %j is refused, and both sides name the option',
  async (options) => {
    const refusals = [open('a', options).then(refusalAt), open('b').then(refusalAt)];
    for (const message of await Promise.all(refusals)) {
      expect(message).toContain(
        options.secret ? 'secret' : `the option ${Object.keys(options)} is `,
      );
      expect(message).not.toContain('another secret');
    }
  },
);

test('a second peer with the same id fails with both addresses; the first continues', async () => {
  const [a] = await Promise.all([open('a'), open('b'), open('c')]);
  const lock = await a.acquire('x');
  const second = await open('a', { listen: { host, port: 0 } });
  const message = expect.stringMatching(/127\.0\.0\.1:\d+.*127\.0\.0\.1:\d+/);
  await expect(second.ready()).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'id', message });
  expect(lock.held).toBe(true);
});

test('only one peer in a process can use a state file, until it fails or closes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-state-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const options = { stateFile: join(folder, 'state'), logger: false } as const;
  writeFileSync(options.stateFile, 'damaged');
  await expect(createPeer(options)).rejects.toThrow('a corrupt file');
  rmSync(options.stateFile);
  const first = await createPeer(options);
  await expect(createPeer(options)).rejects.toThrow('another peer in this process is using it');
  await first.close();
  const second = await createPeer(options);
  await second.close();
  expect(second.status().incarnation).toBeGreaterThan(first.status().incarnation);
});
