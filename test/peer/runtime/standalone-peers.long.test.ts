/**
 * Each peer without `voters` is a separate mesh. A second such peer in the same process emits a
 * warning.
 */

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { afterEach, expect, test, vi } from 'vitest';
import type { PeerWarning } from '../../../src/peer/api/events.ts';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';

const peers: Peer[] = [];

afterEach(async () => {
  await Promise.all(peers.splice(0).map((peer) => peer.close()));
});

/** Creates a peer, and returns its warnings once the other peers have had time to respond. */
async function warningsOf(options: PeerOptions = {}, create = createPeer): Promise<string[]> {
  const peer = await create({ logger: false, ...options });
  peers.push(peer);
  const warnings: PeerWarning[] = [];
  peer.on('warning', (warning) => warnings.push(warning));
  await answered();
  return warnings.map(({ type, message }) => `${type}: ${message}`);
}

/** Resolves once every peer in this thread has responded to a newly created peer. */
async function answered(): Promise<void> {
  const probe = await createPeer({ logger: false });
  const other = await createPeer({ logger: false });
  await new Promise((resolve) => other.once('warning', resolve));
  await Promise.all([probe.close(), other.close()]);
}

test('the second peer warns that the two share no locks, and the first does not', async () => {
  expect(await warningsOf()).toEqual([]);
  expect(await warningsOf()).toEqual([
    expect.stringMatching(
      /^no-voters: Both this peer and another peer in this process .* Create one peer and share/,
    ),
  ]);
});

test('a reloaded copy of the module detects the peer of the first copy', async () => {
  await warningsOf();
  vi.resetModules();
  const copy = await import('../../../src/peer/create-peer.ts');
  expect(copy.createPeer).not.toBe(createPeer);
  expect(await warningsOf({}, copy.createPeer)).toHaveLength(1);
});

test('a closed peer, a different mesh name or a peer with voters causes no warning', async () => {
  await warningsOf();
  await peers.pop()?.close();
  await warningsOf({ mesh: 'other' });
  await warningsOf({ id: 'a', voters: { a: 'ws://127.0.0.1:1' } });
  expect(await warningsOf()).toEqual([]);
  expect(await warningsOf({ id: 'b', voters: { b: 'ws://127.0.0.1:1' } })).toEqual([]);
});

test('peers in different worker threads also cause the warning', async () => {
  const index = new URL('../../../dist/package/index.cjs', import.meta.url);
  const code = `
    const { parentPort } = require('node:worker_threads');
    const { createPeer } = require(${JSON.stringify(index.pathname)});
    createPeer({ logger: false }).then((peer) => {
      peer.on('warning', ({ message }) => parentPort.postMessage(message));
      parentPort.postMessage('open');
    });
    parentPort.on('message', () => {});
  `;
  const first = new Worker(code, { eval: true });
  expect(await once(first, 'message')).toEqual(['open']);
  const second = new Worker(code, { eval: true });
  const heard: unknown[] = [];
  second.on('message', (message) => heard.push(message));
  await vi.waitFor(() => expect(heard).toHaveLength(2), { timeout: 20_000 });
  expect(heard[1]).toMatch(
    /^Both this peer and a peer in another thread .* Use createPeer\({ discover: '~\//,
  );
  await Promise.all([first.terminate(), second.terminate()]);
});
