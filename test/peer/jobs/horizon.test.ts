/** A job's record from which a peer without pages has dropped due times (rule 15.3). */

import { expect, test } from 'vitest';
import { due } from './job-world.ts';
import { dayMs, RecordedJob } from './recorded-job.ts';

/** Records runs at irregular times before `end`, and drops the oldest. @returns a dropped time */
async function dropTimes(job: RecordedJob, end: number): Promise<number> {
  const times = [9, 8, 7, 6, 5, 4, 3, 2, 1].map((at) => end - 1_000 * at ** 3);
  for (const time of times) expect(await job.call(time)).toBe('new');
  job.dropSeries();
  return times[0];
}

test('a dropped time does not run again, and later times still run', async () => {
  const job = new RecordedJob();
  const dropped = await dropTimes(job, due);
  expect(await job.call(dropped)).toBe('too-old');
  expect(await job.call(due)).toBe('new');
  expect(await job.call(dropped)).toBe('too-old');
});

test('unknown times below the horizon are skipped for a day', async () => {
  const job = new RecordedJob();
  await dropTimes(job, due);
  expect(await job.call(due)).toBe('new');
  for (const verdict of ['too-old', 'new']) {
    job.now += 0.6 * dayMs;
    expect(await job.call(job.wall)).toBe('new');
    expect(await job.call(due - 1_000 * dayMs)).toBe(verdict);
  }
});

test('the horizon of a peer whose clock was a year ahead blocks no occurrence', async () => {
  const job = new RecordedJob();
  job.wallAtZero += 365 * dayMs;
  await dropTimes(job, job.wall);
  job.wallAtZero = due;
  expect(await job.call(due)).toBe('new');
});
