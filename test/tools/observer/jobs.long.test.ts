/** The size limits of job lists and metric series, with many jobs. */

import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { observedMesh } from '../../support/observed-mesh.ts';

test('a list truncated at 4 MiB and the capped metrics still include the overdue job', async () => {
  const { world, observer, a } = await observedMesh(['a']);
  const registry = new Registry();
  registerMetrics(a, registry);
  const fire = (name: string) => a.singleton(name, () => {}, { per: 1_000 })();
  await world.run(fire('stopped'), 1_000);
  await world.run(fire('stopped'), 62_000);
  const short = Array.from({ length: 1_000 }, (_, at) => `order:${at}`);
  const long = Array.from({ length: 400 }, (_, at) => `user:${at}`.padEnd(990, '\x01'));
  await world.run(Promise.all([...short, ...long].map(fire)));

  const report = await world.run(observer.jobs({ limit: 10_000 }));
  expect(report).toMatchObject({ total: 1_401, truncated: true, unanswered: [] });
  expect(report.jobs[0]).toMatchObject({ name: 'stopped', overdue: true });
  expect(JSON.stringify(report).length / 2 ** 20).toBeCloseTo(4, 0);
  const metrics = await world.run(registry.metrics());
  expect(metrics.match(/^lockmesh_job_last_start/gm)).toHaveLength(1_000);
  expect(metrics).toMatch(/^lockmesh_job_interval_seconds{.*job_name="stopped"} 1$/m);
  expect(metrics).toMatch(/^lockmesh_jobs{.*} 1401$/m);
  await world.run(a.close());
});
