/** A job's due times are recorded exactly and compactly (rule 15.3). */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { withTime } from '../../../src/peer/jobs/singletons/due-times.ts';
import { due } from './job-world.ts';
import { dayMs, RecordedJob } from './recorded-job.ts';

test('for a day, the recorded times match a Set, in any order and despite crashes', async () => {
  let paged = 0;
  const call = fc.tuple(fc.integer({ min: -300, max: 100 }), fc.nat(dayMs / 300), fc.nat(9));
  const calls = fc.array(call, { maxLength: 300, size: 'max' });
  await fc.assert(
    fc.asyncProperty(calls, fc.constantFrom(1, 600_000, dayMs), async (drawn, unitMs) => {
      const [job, ran] = [new RecordedJob(), new Set<number>()];
      for (const [units, waitMs, luck] of drawn) {
        const time = due + units * unitMs;
        job.now += waitMs;
        expect(await job.call(time, luck === 0)).toBe(ran.has(time) ? 'done' : 'new');
        if (luck > 0) ran.add(time);
      }
      for (const time of ran) expect(await job.call(time)).toBe('done');
      if (job.sizes.length > 1) paged += 1;
    }),
    { numRuns: 15 },
  );
  expect(paged).toBeGreaterThan(0);
});

test.each([1, 30])(
  'an irregular time is remembered for %i days, and then takes no space',
  async (days) => {
    const job = new RecordedJob();
    if (days > 1) job.rememberMs = days * dayMs;
    const times: number[] = [];
    for (let at = 0; at < 1_000; at++) {
      job.now += (days * dayMs) / 300;
      const time = job.wall - at ** 2;
      times.push(time);
      expect([await job.call(time), await job.call(times.at(-301) ?? time)]).toEqual([
        'new',
        'done',
      ]);
    }
    expect(job.sizes.length).toBeLessThanOrEqual(8);
    expect(await job.call(times[500] ?? 0)).toBe('new');
  },
);

test('due times from two clocks that differ by minutes need at most two series', () => {
  const times = Array.from({ length: 500 }, (_, at) =>
    [0, 1_800].map((by) => due + 1e3 * (at + by)),
  );
  expect(times.flat().reduce(withTime, []).length).toBeLessThanOrEqual(2);
});

test('clocks that were a year ahead block no occurrence once they are corrected', async () => {
  const job = new RecordedJob();
  job.wallAtZero += 365 * dayMs;
  for (let at = 70; at > 0; at--) await job.call(job.wall - at ** 3);
  job.wallAtZero = due;
  expect(await job.call(due)).toBe('new');
});

test('a daily backfill of the same 60 days repeats none of them', async () => {
  const job = new RecordedJob();
  for (const verdict of ['new', 'done', 'done', 'done']) {
    for (let day = 1; day <= 60; day++) expect(await job.call(due - day * dayMs)).toBe(verdict);
    await job.call(job.wall);
    job.now += dayMs;
  }
});
