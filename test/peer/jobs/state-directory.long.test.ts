/** Across hosts, the local directory keeps occurrences and tokens (rules 13.24 and 15.35). */

import { globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { stampAt } from '../../../src/protocol/model/clock.ts';
import { freePorts } from '../../support/free-ports.ts';
import { createTestPeer, listOf, onPort, shortLease } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** Starts a peer on each port, and waits for their mesh. */
async function meshOn(ports: readonly number[]) {
  const peers = await Promise.all(ports.map((port) => createTestPeer(onPort(port, listOf(ports)))));
  await Promise.all(peers.map((peer) => peer.ready()));
  return peers;
}

const close = (peers) => Promise.all(peers.map((peer) => peer.close()));

test('after a full shutdown, a due time is not repeated by the instance that lost it', async () => {
  vi.stubEnv('STATE_DIRECTORY', temporaryFolder());
  const ports = await freePorts(2);
  const due = Date.now();
  const call = (peer) => peer.singleton('job', () => 'ran', { per: '@yearly' })(due);
  const first = await meshOn(ports);
  expect([await call(first[0]), await call(first[1])]).toEqual(['ran', undefined]);
  await close(first);
  expect(await call((await meshOn(ports))[1])).toBeUndefined();
});

test('repeated calls for one due time do not fill the directory', async () => {
  const state = temporaryFolder();
  vi.stubEnv('STATE_DIRECTORY', state);
  const [peer] = await meshOn(await freePorts(1));
  const job = peer.singleton('job', () => {}, { per: '@yearly' });
  const due = Date.now();
  for (let left = 20; left > 0; left--) await job(due);
  await peer.close();
  const files = globSync(join(state, '*/runs/occurrences/*'));
  const text = files.map((file) => readFileSync(file, 'utf8')).join('');
  expect(text.match(/;/g)).toHaveLength(2);
});

test('a fixed voter does not repeat an ID after its restart', async () => {
  vi.stubEnv('STATE_DIRECTORY', temporaryFolder());
  const [port] = await freePorts(1);
  const options = { id: 'a', lease: shortLease, voters: { a: `ws://127.0.0.1:${port}` } };
  const results = [];
  for (const id of ['one', 'one', 'two']) {
    const peer = await createTestPeer({ ...options, listen: { host: '127.0.0.1', port } });
    await peer.ready();
    results.push(await peer.singleton('job', () => id, { per: 'id', remember: 3_600_000 })(id));
    await peer.close();
  }
  expect(results).toEqual(['one', undefined, 'two']);
});

test.each([0, 1])('the first token exceeds the floor that only instance %i has', async (at) => {
  const state = temporaryFolder();
  vi.stubEnv('STATE_DIRECTORY', state);
  const ports = await freePorts(2);
  await close(await meshOn(ports));
  const directory = join(state, readdirSync(state).sort()[at], 'token-floor');
  const floor = stampAt(Date.now() + 300_000);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, `${floor}-0`), '');
  const peers = await meshOn(ports);
  const tokens = await Promise.all(peers.map((peer) => peer.withLock('x', ({ token }) => token)));
  expect(Math.min(...tokens)).toBeGreaterThan(floor);
});
