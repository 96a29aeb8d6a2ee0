/** The voters record the last run of each job (rule 15.7). */

import { expect, test } from 'vitest';
import { knownRuns } from '../../../src/tools/observer/voter-runs.ts';
import { partsOf } from '../change-world.ts';
import { threeWithJob } from './job-world.ts';

test('the end of an earlier run does not hide a later run', async () => {
  const { world, a, b, job } = await threeWithJob();
  job.options = { overlap: true };
  const finishFirst = job.holdWork();
  const first = job.call(a);
  await world.advance(1_000);
  job.holdWork();
  void job.call(a);
  await world.settle();
  finishFirst();
  await world.run(first);
  const [run] = knownRuns(partsOf(b).core.driver, world.now);
  expect(run).toMatchObject({ job: 'job', peer: 'a', startedAt: job.wall, end: null });
});
