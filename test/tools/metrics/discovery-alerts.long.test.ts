/** Real peers export the series that the discovery alerts read. promtool tests the rules. */

import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import type { Peer } from '../../../src/peer/index.ts';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { eventually } from '../../support/eventually.ts';
import { Service, startPeer } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** Returns a function that reads the gauge, as `SOURCE VALUE` for each peer that exports it. */
function gaugeOf(...peers: readonly Peer[]): () => Promise<readonly string[]> {
  const registry = new Registry();
  for (const peer of peers) registerMetrics(peer, registry);
  return async () => {
    const metric = await registry.getSingleMetric('lockmesh_discovery_failing')?.get();
    return metric?.values.map(({ labels, value }) => `${labels.source} ${value}`) ?? ['no metric'];
  };
}

const fail = (): Promise<never> => Promise.reject(new Error('the database is read-only'));

test('the voter reports failing discovery for its mesh, until the source recovers', async () => {
  let isDown = false;
  const service: Service = new Service({
    discover: () => (isDown ? fail() : service.list),
    lease: 2_000,
    prepareTimeout: 900,
  });
  const peers = await service.startSettled(2);
  const gauge = gaugeOf(...peers);
  expect(await gauge()).toEqual(['function 0', 'function 0']);
  isDown = true;
  await eventually(async () => expect(await gauge()).toEqual(['function 1', 'function 0']));
  expect(peers.map((peer) => peer.health().ready)).toEqual([true, true]);
  isDown = false;
  await eventually(async () => expect(await gauge()).toEqual(['function 0', 'function 0']));
});

test('a peer without a mesh reports failing discovery until it closes', async () => {
  const peer = await new Service({ discover: fail }).start();
  const gauge = gaugeOf(peer);
  await eventually(async () => expect(await gauge()).toEqual(['function 1']));
  await peer.close();
  expect(await gauge()).toEqual([]);
});

test('single-host mode has the label that excludes it from the one-voter alert', async () => {
  const peer = await startPeer({ discover: temporaryFolder() });
  await peer.ready();
  expect(await gaugeOf(peer)()).toEqual(['directory 0']);
});

test('a fixed voter exports no discovery series', async () => {
  expect(await gaugeOf(await startPeer({ id: 'a', voters: { a: '' } }))()).toEqual([]);
});
