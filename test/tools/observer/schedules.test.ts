/** How an observer lists the schedules that have no record in the mesh. */

import { Registry } from 'prom-client';
import { assert, expect, test, vi } from 'vitest';
import { observerMark } from '../../../src/peer/connections/observer-gate.ts';
import type { Peer } from '../../../src/peer/index.ts';
import type { RunEnd } from '../../../src/peer/jobs/records/last-run.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import { showJob } from '../../../src/tools/cli/jobs.ts';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { observedMesh } from '../../support/observed-mesh.ts';

const day = 86_400_000;
const work = () => {};

/** Gives the peer a schedule `bill` whose last run was read from a file. */
function restore(peer: Peer, end: RunEnd): void {
  const parts = peerParts.get(peer);
  assert(parts);
  const fire = Math.floor(parts.runtime.wall()) - 1_000;
  const next = fire + day;
  const run = { peer: 'old', lock: 'bill', fire, startedAt: fire, end, intervalMs: day };
  const saved = { ...run, attempt: 1, retries: 0, next };
  vi.spyOn(parts.schedules, 'all').mockReturnValue([
    { name: 'bill', progress: { due: fire, next }, saved },
  ]);
}

test('a saved failure appears in lists and metrics until the mesh has a record', async () => {
  const { world, observer, a, m } = await observedMesh(['a', 'b', 'c', 'm']);
  restore(m, { outcome: 'failed', afterMs: 5, error: 'disk full' });
  const report = await world.run(observer.jobs());
  expect(report).toMatchObject({ jobs: [{ name: 'bill', error: 'disk full' }], total: 1 });
  expect(report.planned).toBeUndefined();
  // Only single-host mode reads jobs for a scrape while the mesh has no record.
  Object.assign(peerParts.get(a)?.runtime ?? {}, { runDirectory: {} });
  const registry = new Registry();
  registerMetrics(a, registry);
  const gauge = await world.run(registry.getSingleMetricAsString('lockmesh_job_failed'));
  expect(gauge).toMatch(/job_name="bill".* 1$/);
  a.schedule('bill', day, work, { catchUp: day });
  await world.advance(100);
  const later = await world.run(observer.jobs());
  expect(later).toMatchObject({ jobs: [{ outcome: 'succeeded' }], total: 1 });
  await world.run(a.close(), 5_000);
});

test('a run that a full shutdown interrupted has no duration', async () => {
  const { world, observer, a } = await observedMesh(['a']);
  restore(a, { outcome: 'failed', afterMs: 0, isDurationUnknown: true });
  const { json, lines } = await world.run(showJob(observer, 'bill'));
  expect(json).toMatchObject({ jobs: [{ tookMs: null }] });
  expect(lines).toContain('The run failed. Check the logs on old.');
});

test.each([3, 1])('a truncated list finds the new jobs, with %i replicas', async (replicas) => {
  const { world, observer, b, m } = await observedMesh(['a', 'b', 'c', 'm'], { replicas });
  for (const name of [...'abcdefghij', 'k'.repeat(1_020)]) {
    m.schedule(name, day, work, { catchUp: day });
  }
  await world.advance(100);
  for (const peer of [b, m]) peer.schedule('new', day, work);
  m.schedule('newer', day, work);
  await world.run(m.schedule('removed', day, work).stop());
  const report = await world.run(observer.jobs({ limit: 1 }));
  expect(report).toMatchObject({ total: 11, planned: [{ name: 'new' }], plannedTotal: 2 });
  expect(await world.run(observer.jobs({ search: 'EWER' }))).toMatchObject({ plannedTotal: 1 });
});

test('only one of the peers with the same schedules sends them', async () => {
  const { world, observer, b, m, n } = await observedMesh(['a', 'b', 'c', 'm', 'n']);
  for (const peer of [b, m, n]) peer.schedule('bill', day, work);
  const senders: string[] = [];
  world.network.onSend = ({ from, bytes }) => {
    if (bytes[0] === observerMark && Buffer.from(bytes).includes('bill')) senders.push(from);
    return bytes;
  };
  await world.run(observer.jobs());
  expect(senders).toEqual(['b', 'a']);
});

test('a voter that does not support the schedules query still counts as responding', async () => {
  const { world, observer, a } = await observedMesh(['a', 'b', 'c']);
  a.schedule('bill', day, work);
  world.network.onSend = ({ bytes }) => {
    const text = Buffer.from(bytes).toString('latin1');
    return Buffer.from(text.replace('"type":"schedule', '"type":"unknown'), 'latin1');
  };
  expect(await world.run(observer.jobs())).toMatchObject({ plannedTotal: 1, unanswered: [] });
});

test('a scrape does not wait for a paused member, and keeps the other saved runs', async () => {
  const { world, a, m } = await observedMesh(['a', 'b', 'c', 'm', 'n']);
  restore(m, { outcome: 'failed', afterMs: 5 });
  Object.assign(peerParts.get(a).runtime, { runDirectory: {} });
  const registry = new Registry();
  registerMetrics(a, registry);
  const scrapeWithin = async (ms) => {
    const scrape = registry.getSingleMetricAsString('lockmesh_job_failed');
    await world.advance(ms);
    expect(await Promise.race([scrape, 'pending'])).toMatch(/job_name="bill".* 1$/);
    await world.advance(2_000);
  };
  await scrapeWithin(5);
  world.network.silence('a', 'n');
  await scrapeWithin(105);
  await scrapeWithin(5);
  await world.run(a.close(), 5_000);
});
