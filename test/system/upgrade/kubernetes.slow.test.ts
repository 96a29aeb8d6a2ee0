/** Unlisted peers beside the last release. The mock API calls `syncBuiltinESMExports`. */

import { rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import * as today from '../../../src/peer/index.ts';
import { eventually } from '../../support/eventually.ts';
import { freePorts } from '../../support/free-ports.ts';
import { mockApi, pod, pods } from '../../support/mock-kubernetes.ts';
import { secret, untilSettled } from '../../support/real-peers.ts';
import { build, lastRelease } from '../../support/released.ts';
import { warningsOf } from '../../support/waiting.ts';

const hosts = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];

let old: typeof today;

beforeAll(async () => {
  const { entry, folder } = await build(lastRelease);
  old = createRequire(import.meta.url)(entry);
  return () => rmSync(folder, { recursive: true });
});

test('an unlisted voter hands off its vote to old pods, and votes again once listed', async () => {
  const [port = 0] = await freePorts(1);
  const listing = (...listed: string[]) => pods(...listed.map((host) => pod(host, { port })));
  const three = hosts.slice(0, 3);
  const api = await mockApi(listing(...three));
  const options = { discover: `kubernetes:app=billing:${port}`, lease: 4_000, secret };
  const peers = await Promise.all(
    three.map(async (host, at) => {
      const { createPeer } = at === 0 ? today : old;
      const peer = await createPeer({ ...options, listen: { host, port }, logger: false });
      onTestFinished(() => peer.close());
      return peer;
    }),
  );
  await untilSettled(peers);
  const locks = await Promise.all(peers.map((peer) => peer.acquire(peer.id)));
  const [current] = peers;
  const warnings = warningsOf(current);
  const isCurrent = ({ id }) => id === current.id;
  const votes = () => peers.map((peer) => peer.status().voters.some(isCurrent));
  expect(votes()).toEqual([true, true, true]);

  api.reply = listing(...three.slice(1));
  await eventually(() => expect(votes()).toEqual([false, false, false]));
  expect(warnings.map(({ message }) => message)).toContainEqual(
    expect.stringContaining('giving up its vote'),
  );
  expect(await current.withLock('unlisted', () => 'granted')).toBe('granted');

  api.reply = listing(...three);
  await eventually(() => expect(votes()).toEqual([true, true, true]));
  expect(locks.map(({ held }) => held)).toEqual([true, true, true]);
});

test('old voters give a peer that was never listed a vote only as a last resort', async () => {
  const [port = 0] = await freePorts(1);
  const discover = () => hosts.slice(0, 2).map((host) => `${host}:${port}`);
  const options = { discover, discoveryDelay: 1_000, lease: 4_000, secret };
  const start = async ({ createPeer }: typeof today, host: string) => {
    const peer = await createPeer({ ...options, listen: { host, port }, logger: false });
    onTestFinished(() => peer.close());
    return peer;
  };
  const listed = await Promise.all(hosts.slice(0, 2).map((host) => start(old, host)));
  const batch = await start(today, hosts[2]);
  const lock = await batch.acquire('export');
  await batch.ready();
  const votes = () => batch.status().voters.some(({ id }) => id === batch.id);
  expect(votes()).toBe(false);
  await listed[0].close();
  expect([votes(), lock.held]).toEqual([false, true]);

  await listed[1].close();
  // The peer resigns its vote.
  await eventually(() => expect(lock.signal.reason).toMatchObject({ reason: 'restarted' }));
});
