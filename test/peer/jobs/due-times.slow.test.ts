/** The cost of recording many due times, and the behavior at the storage limit (rule 15.3). */

import { expect, test } from 'vitest';
import { Stream } from '../../../src/sim/world/random.ts';
import { due } from './job-world.ts';
import { dayMs, RecordedJob } from './recorded-job.ts';

test('thousands of daily due times run once each, in random order', async () => {
  const job = new RecordedJob();
  const days = Array.from({ length: 3_000 }, (_, at) => due - at * dayMs);
  const random = new Stream(1);
  for (const day of random.shuffled(days)) expect(await job.call(day)).toBe('new');
  for (const day of random.shuffled(days)) expect(await job.call(day)).toBe('done');
});

test('irregular due times about a second apart are recorded exactly and cheaply', async () => {
  const [job, random] = [new RecordedJob(), new Stream(1)];
  const times: number[] = [];
  while (job.now < 1.4 * dayMs) {
    job.now += random.between(2, 1_998);
    expect(await job.call(job.wall)).toBe('new');
    if (times.push(job.wall) % 1_000 > 0) continue;
    const old = times.find((time) => time >= job.wall - dayMs) ?? 0;
    expect(await job.call(old)).toBe('done');
    if (job.now > dayMs) expect(await job.call(old + 1)).toBe('new');
    // Voters accept a record of this size even when they are full (rule 14.9).
    expect(job.sizes[0]).toBeLessThan(4_000);
  }
  expect(await job.call(times[0] ?? 0)).toBe('new');
  expect(job.cost.requests / times.length).toBeLessThan(2.2);
  expect(job.cost.bytes / times.length).toBeLessThan(11_000);
}, 300_000);

test('beyond the limit, only calls in the dropped range fail, and only temporarily', async () => {
  const job = new RecordedJob();
  const hourAt = (at: number): number => due - at * 3_600_000;
  await job.call(2 * due);
  for (let at = 1; at <= 100_000; at++) {
    expect(await job.call(hourAt(at))).toBe('new');
  }
  expect(job.sizes).toHaveLength(17);
  const lost = hourAt(99_000);
  for (const time of [lost, lost + 1]) expect(await job.call(time)).toBe('no-room');
  for (let at = 500; at <= 80_000; at += 500) expect(await job.call(hourAt(at))).toBe('done');
  for (const verdict of ['no-room', 'new']) {
    job.now += dayMs;
    expect([await job.call(job.wall), await job.call(lost)]).toEqual(['new', verdict]);
  }
  expect(job.sizes.reduce((sum, size) => sum + size)).toBeLessThan(4_000);
}, 300_000);
