/** Jobs that are copied from the manual or from other schedulers run as expected, or warn. */

import { expect, test } from 'vitest';
import { sharedTimetables } from '../../../src/peer/jobs/timetables/timetable.ts';
import { jobIn } from '../../support/machine/job-service.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';
import { fail, hour, scheduleOn } from './schedule-on.ts';

test.each(['README.md', 'docs/jobs.md'])('the job in %s outlasts five minutes', async (page) => {
  const { peer, world } = await onePeer();
  const { retries, retryDelay } = jobIn(page).options;
  let successes = 0;
  const work = () => (world.now < 301_000 ? fail() : successes++);
  scheduleOn({ peer, world }, hour, { catchUp: hour, retries, retryDelay, work });
  await world.advance(600_000);
  expect(successes).toBe(1);
});

test('across hosts, catchUp warns only if the job has no history', async () => {
  const { world, a } = await meshOfThree();
  const first = scheduleOn({ world, peer: a }, 10_000, { catchUp: hour });
  await world.advance(100);
  expect(first.warnings()).toMatchObject([{ type: 'records', job: 'job', attempt: 1 }]);
  await world.run(first.stop());
  await world.advance(10_000);
  const second = scheduleOn({ world, peer: a }, 10_000, { catchUp: hour });
  await world.advance(100);
  expect(second.starts).toHaveLength(1);
  expect(second.warnings()).toEqual([]);
});

function runsIn2027(when) {
  const timetable = sharedTimetables('schedule')(when, undefined, 0);
  let count = 0;
  for (let time = Date.UTC(2027, 0); timetable(time).next < Date.UTC(2028, 0); count++) {
    time = timetable(time).next;
  }
  return count;
}

test.each([
  ['0 9 1-7 * +MON', 12],
  ['0 9 * February Saturday-Sunday', 8],
  ['0 9 1 JANUARY,september ?', 2],
  ['0 9 ? * Monday#1 *', 12],
  ['@monthly', 11],
])('%s runs %d times after New Year 2027', (when, runs) => {
  expect(runsIn2027(when)).toBe(runs);
});

test.each(['0 9 1-7 * MON', '0 0 9 ? * 2', '0 9-5 * * *'])(
  'schedule() rejects %s',
  async (when) => {
    const { peer } = await onePeer();
    expect(() => peer.schedule('job', when, () => {})).toThrow(`"${when}" is ambiguous`);
  },
);
