/** Metrics, probes and the dashboard follow a real peer with `discover` from mesh to mesh. */

import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { Feed } from '../../../src/tools/page/feed.ts';
import { eventually } from '../../support/eventually.ts';
import { Service, startPeer, untilSettled } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('a peer without a mesh is live and unready, and reports why', async () => {
  const peer = await new Service().start({ discoveryDelay: 600_000 });
  const registry = new Registry();
  registerMetrics(peer, registry);
  expect(peer.health()).toEqual({
    live: true,
    ready: false,
    message: 'this peer has not joined a mesh yet',
  });
  const metrics = await registry.metrics();
  expect(metrics).toMatch(/^lockmesh_voters_voting{.*} 0$/m);
  expect(metrics).toMatch(/^lockmesh_voters_needed{.*} 1$/m);
  expect(metrics).not.toMatch(/^lockmesh_founded/m);
  expect(await new Feed(observePeer(peer)).snapshot({ search: '', lock: 'x' })).toMatchObject({
    health: 'bad',
    voters: [],
    members: [{ id: peer.id }],
    wait: expect.stringContaining('Forming a mesh'),
    chosen: { why: expect.stringContaining('may be free') },
  });
});

test('no series names a voter that has left, or a peer that was replaced', async () => {
  const discover = temporaryFolder();
  const registry = new Registry();
  const first = await startPeer({ discover });
  registerMetrics(first, registry);
  await (await first.acquire('x')).release();
  const [second, third] = [await startPeer({ discover }), await startPeer({ discover })];
  registerMetrics(second, registry);
  await untilSettled([first, second, third]);
  expect(await registry.metrics()).toContain(`voter="${third.id}"`);
  await third.close();
  await first.close();
  await untilSettled([second]);
  registerMetrics(await startPeer({ discover }), registry);
  expect(await registry.metrics()).not.toMatch(new RegExp(`${first.id}|${third.id}`));
});

test('counters and the dashboard continue across a bootstrap', async () => {
  const [lost, newer] = [new Service(), new Service()];
  const peer = await lost.start();
  const registry = new Registry();
  registerMetrics(peer, registry);
  await peer.acquire('x');
  const feed = new Feed(observePeer(peer));
  const look = () => feed.snapshot({ search: '', lock: '' });
  expect(await look()).toMatchObject({ held: 1, voters: [{ id: peer.id }] });
  const [founder] = await newer.startSettled(1);
  lost.list.push(...newer.list);
  await eventually(async () => {
    expect(await look()).toMatchObject({ held: 0, health: 'good', voters: [{ id: founder?.id }] });
  });
  await peer.acquire('x');
  const metrics = await registry.metrics();
  const foundedAt = founder?.status().discovery?.foundedAt ?? 0;
  expect(metrics).toContain(`peer="${peer.id}"} ${foundedAt / 1_000}\n`);
  expect(metrics).toMatch(/^lockmesh_grants_total{.*} 2$/m);
  expect(metrics).toMatch(/^lockmesh_losses_total{.*"restarted"} 1$/m);
  expect(metrics).toMatch(/^lockmesh_hold_duration_seconds_count{.*} 1$/m);
});

test.each(['secret', 'mesh'])('a peer with the wrong %s counts its refusals', async (option) => {
  const discover = temporaryFolder();
  const registry = new Registry();
  await (await startPeer({ discover })).ready();
  registerMetrics(await startPeer({ discover, [option]: 'of-another-service' }), registry);
  const counted = new RegExp(`^lockmesh_refusals_total{.*reason="${option}".*} [1-9]`, 'm');
  await eventually(async () => expect(await registry.metrics()).toMatch(counted));
});
