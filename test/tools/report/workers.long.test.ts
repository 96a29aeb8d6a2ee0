/** What the observer, the CLI and the metrics report about workers. */

import { Registry } from 'prom-client';
import { expect, onTestFinished, test } from 'vitest';
import { showJob } from '../../../src/tools/cli/jobs.ts';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { JobsFeed } from '../../../src/tools/page/jobs-feed.ts';
import { observedMesh } from '../../support/observed-mesh.ts';
import { untilAborted } from '../../support/waiting.ts';

const always = { per: 'always' };

async function setUp() {
  const mesh = await observedMesh(['a', 'm'], { lease: 60_000 });
  const { world, a, m } = mesh;
  const registry = new Registry();
  for (const peer of [a, m]) registerMetrics(peer, registry);
  onTestFinished(() => world.run(Promise.all([a.close(), m.close()]), 5_000));
  const series = async (name) => {
    const { values } = await world.run(registry.getSingleMetric(`lockmesh_${name}`).get());
    return values.map(({ labels, value }) => ({ ...labels, value }));
  };
  const show = () => world.run(showJob(observePeer(a), 'outbox'));
  return { ...mesh, series, show };
}

test('a worker is listed with its instance, until it runs nowhere', async () => {
  const { world, a, m, series, show } = await setUp();
  const first = m.singleton('outbox', ({ signal }) => untilAborted(signal), always);
  await world.advance(100);
  const second = a.singleton('outbox', ({ signal }) => untilAborted(signal), always);
  const jobs = [{ outcome: 'running', peer: 'm', worker: true }];
  expect(await show()).toMatchObject({ exitCode: 0, json: { jobs, total: 1 } });
  expect(await series('job_last_run_info')).toMatchObject([{ ran_on: 'm', outcome: 'running' }]);
  expect(await series('worker_running')).toMatchObject([{ value: 0 }, { peer: 'm', value: 1 }]);
  await world.run(first.stop(), 100);
  expect(await show()).toMatchObject({ exitCode: 0, json: { jobs: [{ peer: 'a' }] } });
  await world.run(second.stop(), 100);
  expect(await show()).toMatchObject({ exitCode: 1, json: { jobs: [] } });
  expect(await series('worker_running')).toEqual([]);
});

test('a worker that returned is healthy in its backoff, but not while blocked', async () => {
  const { world, a, m, show } = await setUp();
  m.singleton('outbox', () => {}, always);
  await world.advance(30_000);
  expect(await show()).toMatchObject({ exitCode: 0, json: { jobs: [{ outcome: 'succeeded' }] } });
  await world.run(a.acquire('outbox'), 11_000);
  expect(await show()).toMatchObject({ exitCode: 1 });
});

test.each([
  ['at random', 8, [100, 150, 5, 170, 20, 9, 180]],
  ['every 15 minutes', 32, [900, 900, 900, 900]],
  ['twice every 15 minutes', 26, [900, 1, 900, 1, 900, 1]],
  ['during an outage', 2, [900, ...Array(12).fill(10)]],
])('a worker that fails %s stays failed, and recovers in %d min', async (_how, minutes, runs) => {
  const { world, a, m, series, show } = await setUp();
  let failures = 0;
  const work = async ({ signal }) => {
    if (failures === runs.length) return untilAborted(signal);
    await new Promise((done) => world.runtime('a').setTimer(runs[failures] * 1_000, done));
    throw new Error(`Failure ${++failures}`);
  };
  for (const peer of [a, m]) peer.singleton('outbox', work, always);
  while (failures < runs.length) {
    await world.advance(29_999);
    const [{ value }] = await series('job_consecutive_failures');
    if (failures >= 3) expect(value).toBeGreaterThanOrEqual(3);
  }
  expect(await show()).toMatchObject({ exitCode: 1 });
  await world.advance(minutes * 60_000);
  expect(await show()).toMatchObject({ exitCode: 0, json: { jobs: [{ failures: 0 }] } });
  const [onA, onM] = await series('worker_failures_total');
  expect(onA.value + onM.value).toBe(runs.length);
});

test('one failure after a recovery does not reach the threshold of the alert', async () => {
  const { world, a, series } = await setUp();
  const runs = [0, 0, 0, 0, 600_000];
  const work = ({ signal }) => {
    if (runs.length === 0) return untilAborted(signal);
    return new Promise((_resolve, reject) => world.runtime('a').setTimer(runs.shift(), reject));
  };
  a.singleton('outbox', work, always);
  await world.advance(610_000);
  expect(await series('job_consecutive_failures')).toMatchObject([{ value: 2 }]);
});

test('a worker that has replaced a schedule records its failures after an hour', async () => {
  const { world, a, show } = await setUp();
  const job = a.schedule('outbox', 60_000, () => {});
  await world.run(job.run().then(job.stop), 3_700_000);
  a.singleton('outbox', () => Promise.reject(new Error('401')), always);
  await world.advance(5_000);
  expect(await show()).toMatchObject({ exitCode: 1, json: { jobs: [{ lastError: '401' }] } });
});

test('a truncated list counts each worker once', async () => {
  const { world, a } = await setUp();
  for (const name of 'xyz') {
    const runs = [() => Promise.reject(new Error('401')), untilAborted];
    a.singleton(name, ({ signal }) => runs.shift()(signal), always);
  }
  await world.advance(5_000);
  expect(await world.run(observePeer(a).jobs({ limit: 1 }))).toMatchObject({ total: 3 });
});

test('healthy workers follow the schedules, and the dashboard labels them', async () => {
  const { world, a, m } = await setUp();
  for (let index = 0; index < 24; index += 1)
    m.singleton(`inbox:${index}`, ({ signal }) => untilAborted(signal), always);
  await world.run(a.schedule('payroll', '0 3 * * *', () => {}).run(), 100);
  const report = await world.run(observePeer(a).jobs({ limit: 1 }));
  expect(report).toMatchObject({ jobs: [{ name: 'payroll' }], total: 25 });
  const feed = new JobsFeed(observePeer(a));
  await world.run(feed.refresh());
  const { rows } = await feed.card('');
  expect(rows.slice(0, 2)).toMatchObject([
    { name: 'payroll', isWorker: false },
    { name: 'inbox:0', isWorker: true },
  ]);
});
