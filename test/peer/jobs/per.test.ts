/** `per` says what an occurrence is, and calls that disagree with it get a warning (rule 15.2). */

import { describe, expect, test, vi } from 'vitest';
import { sharedTimetables } from '../../../src/peer/jobs/timetables/timetable.ts';
import { gate } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';

const minute = 60_000;
const hour = 60 * minute;
const day = 24 * hour;

/** The world starts at midnight UTC on 1 January 2026. */
async function jobWith(options, work = () => true) {
  const { world, peer } = await onePeer();
  const warnings = [];
  peer.on('warning', (warning) => warnings.push(warning));
  const job = peer.singleton('job', work, options);
  const call = async (fire?) => (await world.run(job(fire))) === true;
  const start = Date.UTC(2026, 0, 1);
  const callAt = async (ms: number) => {
    await world.advance(start + ms - (world.wallAtZero + world.now));
    return await call();
  };
  return { call, callAt, job, start, warnings, world };
}

test('a call belongs to the latest due time, and may be half a second early', async () => {
  const { call, start } = await jobWith({ per: minute });
  const times = [-2 * minute - 500, -2 * minute, -minute - 501, -minute - 500];
  const runs = [];
  for (const ms of times) runs.push(await call(start + ms));
  expect(runs).toEqual([true, false, false, true]);
});

test('an exact date is an occurrence of its own with IDs', async () => {
  const { call, start } = await jobWith({ per: 'id', remember: hour });
  expect([await call(start), await call(start - 1), await call(start)]).toEqual([
    true,
    true,
    false,
  ]);
});

test('a manual run overlaps by default, but each due time is skipped and reported', async () => {
  const { opened, open } = gate();
  let runs = 0;
  const { job, start, warnings, world } = await jobWith({ per: minute }, () => {
    runs += 1;
    return opened;
  });
  const calls = [start, start - minute, start - 2 * minute, 'one', 'two'].map((it) => job(it));
  await world.advance(100);
  expect(runs).toBe(3);
  expect(warnings.map(({ due, type }) => [type, due.getTime()])).toEqual([
    ['job-skipped', start - minute],
    ['job-skipped', start - 2 * minute],
  ]);
  open();
  await world.run(Promise.all(calls));
});

describe('a warning about per', () => {
  test('is not caused by a call at startup, or by a handler that is registered twice', async () => {
    const { callAt, warnings } = await jobWith({ per: '*/5 * * * *', timezone: 'UTC' });
    for (const at of [2, 5, 5.001, 10, 10.001, 15]) await callAt(at * minute);
    expect(warnings).toEqual([]);
  });

  test.each([
    ['called twice', { per: '0 * * * *', timezone: 'Asia/Tokyo' }, [1, 2], 'zone Asia/Tokyo'],
    ['not due times', { per: '*/5 * * * *', timezone: 'UTC' }, [2, 7], '"*/5 * * * *" in the'],
    ['only some of its due times', { per: minute }, [2, 4, 6, 8], '"per" option is 60000.'],
  ])('says "%s"', async (what, options, minutes, setting) => {
    const { callAt, warnings } = await jobWith(options);
    for (const at of minutes) await callAt(at * minute);
    expect(warnings).toMatchObject([{ type: 'job-time', message: expect.stringContaining(what) }]);
    expect(warnings[0].message).toContain(setting);
  });

  test.each([
    ['', 'UTC', 0],
    ['Asia/Tokyo', 'Asia/Tokyo', -9 * hour],
  ])("names the host's time zone if TZ is %j", async (TZ, name, dueMs) => {
    vi.stubEnv('TZ', TZ);
    const { callAt, start, warnings } = await jobWith({ per: '0 0 * * *' });
    for (const at of [1, 2]) await callAt(at * minute);
    expect(warnings[0].message).toContain(`time zone ${name} (the host's default)`);
    expect(warnings[0].due.getTime()).toBe(start + dueMs);
  });
});

describe('around daylight saving time, each call has a due time of its own', () => {
  // These are the times in UTC at which cron 4.4, node-schedule 2.1 and croner 11 call.
  test.each([
    ['0 */2 * * *', '2026-03-29', '01:00 02:00'],
    ['30 */2 * * *', '2026-03-29', '01:00 02:30'],
    ['30 */2 * * *', '2026-03-29', '01:30 02:30'],
    ['15,45 */2 * * *', '2026-03-29', '01:15 02:15 02:45'],
    ['30 2 * * *', '2026-03-29', '01:30'],
    ['0 */2 * * *', '2026-10-25', '00:00 01:00 03:00'],
  ])('%s on %s at %s', (when, date, times) => {
    const calls = times.split(' ').map((time) => Date.parse(`${date}T${time}Z`));
    const timetable = sharedTimetables('create a singleton')(when, 'Europe/Berlin', calls[0]);
    const dues = [Date.parse(date) - 1, ...calls].map((time) => timetable(time).due);
    expect(new Set(dues).size).toBe(dues.length);
  });

  test('but a daily job is due only once on those days', () => {
    const timetable = sharedTimetables('create a singleton')('30 2 * * *', 'Europe/Berlin', day);
    for (const date of ['2026-03-29', '2026-10-25']) {
      expect(timetable(Date.parse(date) + 12 * hour).due).toBe(timetable(Date.parse(date)).next);
    }
  });
});
