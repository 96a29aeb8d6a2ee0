/** The due times of a schedule, including when daylight saving time starts or ends. */

import { describe, expect, test } from 'vitest';
import { sharedTimetables } from '../../../src/peer/jobs/timetables/timetable.ts';

/** A shared timetable would reuse the results of earlier calls. */
const timetableOf = (when: unknown, zone: unknown, now: number) =>
  sharedTimetables('schedule')(when, zone, now);

function dueTimes(when: string | number, zone: string | undefined, from: string, count: number) {
  let time = Date.parse(from);
  const timetable = timetableOf(when, zone, time);
  return Array.from({ length: count }, () => {
    time = timetable(time).next;
    return time;
  });
}

const berlin = 'Europe/Berlin';

test.each([
  ['0 3 * * 1-5', undefined, '2026-01-02', '01-02T03:00:00 01-05T03:00:00'],
  [' */20 * * * * *\n', undefined, '2026-01-02', '01-02T00:00:20 01-02T00:00:40'],
  ['@monthly', undefined, '2026-01-02', '02-01T00:00:00 03-01T00:00:00'],
  [90_000, undefined, '2026-01-02T00:01Z', '01-02T00:01:30 01-02T00:03:00'],
  ['30 2 * * *', berlin, '2026-03-29', '03-29T01:00:00 03-30T00:30:00'],
  ['30 2 * * *', berlin, '2026-10-25', '10-25T00:30:00 10-26T01:30:00'],
  ['0 * * * *', berlin, '2026-10-25', '10-25T01:00:00 10-25T02:00:00'],
])('%j in %s, from %s, is due at %s', (when, zone, from, expected) => {
  const shown = dueTimes(when, zone, from, 2).map((it) => new Date(it).toISOString().slice(5, 19));
  expect(shown.join(' ')).toBe(expected);
});

test.each([
  [undefined, '2027-12-31T22:00Z'],
  [berlin, '2026-03-28T23:00Z'],
  [berlin, '2026-10-24T23:00Z'],
  ['America/Santiago', '2026-09-06T02:00Z'],
  ['Australia/Lord_Howe', '2026-04-04T13:30Z'],
])('in %s after %s, instances agree on the due times whenever they compute them', (zone, from) => {
  const texts = [
    '*/30 * * * *',
    '15,45 0-3 * * *',
    '30 2 * * *',
    '0 0 L * *',
    '0 0 31 * +5',
    '0 0 29 2 *',
  ];
  for (const text of texts) {
    const times = dueTimes(text, zone, from, 8);
    for (const [at, next] of times.slice(1).entries()) {
      const due = times[at] ?? 0;
      for (const now of [due, (due + next) / 2, next - 1]) {
        expect(timetableOf(text, zone, now)(now), text).toEqual({ due, next });
      }
    }
  }
});

const newYork = 'America/New_York';
const lordHowe = 'Australia/Lord_Howe';
const santiago = 'America/Santiago';

/** Checks consecutive due times, given in UTC as prefixes of `MM-DDThh:mm:ss`. */
function expectDue(when: string, zone: string | undefined, from: string, expected: string): void {
  const wanted = expected.split(' ');
  const shown = dueTimes(when, zone, from, wanted.length).map((time, at) => {
    return new Date(time).toISOString().slice(5).slice(0, wanted[at]?.length);
  });
  expect(shown).toEqual(wanted);
}

describe('when daylight saving time starts or ends', () => {
  test.each([
    ['0 2,14 * * *', berlin, '2026-03-28T23:00Z', '03-29T01:00 03-29T12:00'],
    ['0 2,14 * * *', berlin, '2026-10-24T23:00Z', '10-25T00:00 10-25T13:00'],
    ['0 2,14 * * ? *', berlin, '2026-10-24T23:00Z', '10-25T00:00 10-25T13:00'],
    ['15,45 2 * * *', berlin, '2026-10-25', '10-25T00:15 10-25T00:45 10-26T01:15'],
    ['30 1-3 * * *', newYork, '2026-03-08', '03-08T06:30 03-08T07:00 03-08T07:30'],
    ['30 1-3 * * *', newYork, '2026-11-01', '11-01T05:30 11-01T07:30 11-01T08:30'],
    ['0 0,12 * * *', santiago, '2026-09-06', '09-06T04:00 09-06T15:00'],
    ['0 11,23 * * *', santiago, '2026-04-05', '04-05T02:00 04-05T15:00'],
    ['15 2,14 * * *', lordHowe, '2026-10-03T12:00Z', '10-03T15:30 10-04T03:15'],
    ['45 1,13 * * *', lordHowe, '2026-04-04T12:00Z', '04-04T14:45 04-05T03:15'],
  ])('each fixed time of %j in %s after %s is due once', expectDue);

  test('fixed times that move to the same instant share one run', () => {
    expectDue('0,30 2,3 * * *', berlin, '2026-03-29', '03-29T01:00 03-29T01:30 03-30T00:00');
  });

  test.each(['30 * * * *', '30 0-23 * * *', '30 0-11,12-23 * * *', '30 0/1 * * ? *'])(
    '%j stays hourly',
    (when) => {
      expectDue(when, berlin, '2026-03-29', '03-29T00:30 03-29T01:30 03-29T02:30');
      expectDue(when, berlin, '2026-10-25', '10-25T00:30 10-25T01:30 10-25T02:30');
    },
  );

  test.each([
    [berlin, '2026-03-29T01:00Z'],
    [berlin, '2026-10-25T01:00Z'],
    [newYork, '2026-03-08T07:00Z'],
    [newYork, '2026-11-01T06:00Z'],
    [santiago, '2026-09-06T04:00Z'],
    [santiago, '2026-04-05T03:00Z'],
    [lordHowe, '2026-10-03T15:30Z'],
    [lordHowe, '2026-04-04T15:00Z'],
  ])('in %s around %s, each instant lies between consecutive due times', (zone, change) => {
    const changeAt = Date.parse(change);
    const from = new Date(changeAt - 86_400_000).toISOString();
    for (const when of ['0 2,14 * * *', '0,45 23,0-3 * * *', '15,45 0,2 * * *', '5/30 1,2 * * *']) {
      const times = dueTimes(when, zone, from, 24);
      for (let minutes = -75; minutes <= 75; minutes += 15) {
        const instant = changeAt + minutes * 60_000;
        for (const now of [instant - 1, instant]) {
          const at = times.findIndex((time) => time > now);
          const span = { due: times[at - 1], next: times[at] };
          expect(timetableOf(when, zone, now)(now), `${when} at ${now}`).toEqual(span);
        }
      }
    }
  });
});

const thursday = '2026-01-01';

test.each([
  ['0 0/5 * * * *', '01-01T00:05:00 01-01T00:10:00'],
  ['7/30 * * * *', '01-01T00:07 01-01T00:37 01-01T01:07'],
  ['0 9 2/20 2/6 *', '02-02 02-22 08-02'],
])('the step in %j counts from its start', (when, expected) => {
  expectDue(when, undefined, thursday, expected);
});

test.each([
  ['0 9 * * ? *', '01-01T09:00:00 01-02T09:00:00'],
  [' 45\t3  ? * * *\n', '01-01T03:45:00 01-02T03:45:00'],
  ['0 23-1 ? * 6 *', '01-02T00 01-02T01 01-02T23 01-09T00'],
  ['0 9 ? * 1 *', '01-04 01-11'],
  ['0 9 ? * 1,7 *', '01-03 01-04 01-10'],
  ['0 9 ? * 2-6 *', '01-01 01-02 01-05'],
  ['0 9 ? * 7-2 *', '01-03 01-04 01-05 01-10'],
  ['0 9 ? * 2-6/2 *', '01-02 01-05 01-07 01-09'],
  ['0 9 ? * 2/3 *', '01-01 01-05 01-08'],
  ['0 9 ? * */3 *', '01-03 01-04 01-07'],
  ['0 9 ? * MON-FRI *', '01-01 01-02 01-05'],
  ['0 9 ? * sat-sun,3 *', '01-03 01-04 01-06 01-10'],
  ['0 9 ? * L *', '01-03 01-10'],
  ['0 9 ? * 6L *', '01-30 02-27'],
  ['0 9 ? * FRIL *', '01-30 02-27'],
  ['0 9 ? * 3#2 *', '01-13 02-10'],
  ['0 9 ? JUL SUN#1 *', '07-05 07-04'],
  ['0 9 L * ? *', '01-31 02-28'],
  ['0 9 LW * ? *', '01-30 02-27'],
  ['0 9 3W * ? *', '01-02 02-03'],
])('the AWS expression %j is due at %s', (when, expected) => {
  expectDue(when, undefined, thursday, expected);
});

test.each([
  ['0 22-6 * * *', '0 0-6,22,23 * * *'],
  ['58-1 59-0 12,23-0 * * *', '0,1,58,59 0,59 0,12,23 * * *'],
  ['0 21-6/2 * * *', '0 1,3,5,21,23 * * *'],
  ['0 20-1/6 * * *', '0 20 * * *'],
  ['0 9 30-2 * *', '0 9 1,2,30,31 * *'],
  ['0 9 1 November-feb *', '0 9 1 1,2,11,12 *'],
  ['0 9 * * FRI-MON', '0 9 * * 0,1,5,6'],
  ['0 9 * * 6-0', '0 9 * * 0,6'],
  ['0 9 * * 7-2', '0 9 * * 0,1,2'],
  ['0 9 * * MON-SUN/2', '0 9 * * 0,1,3,5'],
  ['0 9 * * THU-TUE/2', '0 9 * * 1,4,6'],
  ['0 9 1-7 * +SAT-MON', '0 9 1-7 * +0,1,6'],
  ['0 0 22-6 * * ?', '0 0-6,22,23 * * *'],
  ['50-5 9 ? DEC-JAN 7-2 *', '0-5,50-59 9 * 1,12 0,1,6'],
  ['0 0 3 * * ? *', '0 3 * * *'],
  ['30 0 12 ? * 2 *', '30 0 12 * * MON'],
  ['0 0 23-1 ? * FRI-MON *', '0 0,1,23 * * 0,1,5,6'],
])('%j means %j', (when, spelledOut) => {
  const times = dueTimes(spelledOut, undefined, thursday, 20);
  expect(dueTimes(when, undefined, thursday, 20)).toEqual(times);
});

test.each(['BST', 'bst', 'AST', 'EST', 'PST', 'IST'])('the time zone %s is rejected', (zone) => {
  expect(() => timetableOf('0 9 * * *', zone, 0)).toThrow(`"${zone}" is ambiguous`);
});

test.each([
  ['UTC', '07-01T09'],
  ['GMT', '07-01T09'],
  ['CET', '07-01T07'],
  ['JST', '07-01T00'],
  ['EST5EDT', '07-01T13'],
])('in the time zone %s, 9:00 is at %s', (zone, expected) => {
  expectDue('0 9 1 7 *', zone, thursday, expected);
});

test.each(['0 20 4 ? * MON', '20 4 ? * MON', '0 20 4 5,12 * ?', '20 4 5,12 * ?'])(
  '%j is not read as an AWS expression',
  (when) => expectDue(when, undefined, thursday, '01-05T04:20:00 01-12T04:20:00'),
);

test.each([
  ['0 9 * * ? 2030', 'the year must be "*"'],
  ['0 9 ? * 2 2026-2030', 'the year must be "*"'],
  ['0 9 * * ? */2', 'the year must be "*"'],
  ['0 9 ? * * MON', 'the year must be "*"'],
  ['0 9 ? * ? *', 'only one field may be "?"'],
  ['0 0 9 ? ? *', 'only one field may be "?"'],
  ['0 9 ? * 0 *', 'dayOfWeek: 0'],
  ['0 9 ? * 8 *', 'dayOfWeek: 8'],
  ['0 25-2 * * ? *', 'larger'],
  ['0 9 5-0 * *', 'larger'],
  ['0 22-6/0 * * *', 'stepping: 0'],
  ['0 0 9 * * ? 2030', 'the year must be "*"'],
  ['0 0 9 * * 1 *', 'five or six fields'],
  ['60/5 * * * *', 'minute: 60'],
  ['cron(0 9 * * ? *)', 'must not be wrapped in cron(...)'],
  ['TZ=Europe/Berlin 0 9 * * *', 'the "timezone" option'],
  [' CRON_TZ=UTC 0 0 9 * * *', 'the "timezone" option'],
  ['CRON_TZ=UTC @daily', 'the "timezone" option'],
])('%j is rejected: %s', (when, words) => {
  const call = () => timetableOf(when, undefined, 0);
  expect(call).toThrow(TypeError);
  expect(call).toThrow(words);
});

describe('an ambiguous expression', () => {
  /** Returns the forms that the error suggests: the quoted strings after the received one. */
  function formsFor(when: string, reason: string): string[] {
    let message = '';
    try {
      timetableOf(when, undefined, 0);
    } catch (error) {
      expect(error).toBeInstanceOf(TypeError);
      message = String(error);
    }
    expect(message).toContain(`"${when}" is ambiguous`);
    expect(message).toContain(reason);
    return [...message.matchAll(/"(.+?)"/g)].slice(1).map(([, form = '']) => form);
  }

  function expectMeanings(forms: readonly string[], meanings: readonly string[]): void {
    const timesOf = (when: string) => dueTimes(when, undefined, thursday, 24);
    expect(forms.map(timesOf)).toEqual(meanings.map(timesOf));
  }

  test.each([
    ['0 0 9 ? * 2', 'TUE', 'MON'],
    ['0 9 ? * 1-5', 'MON-FRI', 'SUN-THU'],
    ['0 0 9 ? * WED,7', 'WED,SUN', 'WED,SAT'],
    ['0 0 9 ? * 6#3', 'SAT#3', 'FRI#3'],
    ['0 0 9 ? * 6L', 'SATL', 'FRIL'],
    ['0 0 9 ? * 2/3', 'TUE,FRI', 'MON,THU'],
    ['0 0 9 ? * 7/2', 'SUN', 'SAT'],
    ['0 0 9 ? * 6-2', 'SAT-TUE', 'FRI-MON'],
  ])('such as %j is rejected, with a form for %s and one for %s', (when, spring, quartz) => {
    expectMeanings(formsFor(when, 'Quartz'), [`0 9 * * ${spring}`, `0 9 * * ${quartz}`]);
  });

  test.each([
    ['0 9 1-7 * MON', '0 9 * * MON#1', '0 9 1-7 * *', '0 9 * * 1'],
    ['0 0 9 8-14 * friday', '0 9 * * FRI#2', '0 9 8-14 * *', '0 9 * * 5'],
    ['0 9 */1 * SAT-MON', '0 9 * * 0,1,6', '0 9 * * *', '0 9 * * 0,1,6'],
    ['0 9 1-31 * 5L', '0 9 * * 5L', '0 9 * * *', '0 9 * * 5L'],
    ['0 9 1-7 * */3', '0 9 * * 0#1,3#1,6#1', '0 9 1-7 * *', '0 9 * * 0,3,6'],
    ['0 9 L * 0-6', '0 9 L * *', '0 9 L * *', '0 9 * * *'],
  ])('such as %j is rejected, with forms for both day fields and for each', (when, ...meanings) => {
    expectMeanings(formsFor(when, 'must both match'), meanings);
  });

  test.each([
    ['0 9-5 * * 1-5', '9-17', '0-5,9-23'],
    ['0 0 12-1 * * *', '12,13', '0,1,12-23'],
    ['0 08-04/3 * * ? *', '8,11,14', '2,8,11,14,17,20,23'],
    ['0 0 7,9-1,11-3 ? * MON *', '7,9-15', '0-3,7,9-23'],
  ])('such as %j is rejected, with the hours %s and %s', (when, ...hours) => {
    const withHours = (field: string) => `0 ${field} * * *`;
    expectMeanings(formsFor(when, '12-hour').map(withHours), hours.map(withHours));
  });

  test('gets all of its corrections in one error', () => {
    expect(formsFor('0 9-5 1 * MON', '12-hour')).toEqual(
      expect.arrayContaining(['9-17', '0 9-5 1 * +MON']),
    );
  });
});

test.each([
  '0 9 * * 1',
  '0 9 ? * 2 *',
  '0 0 9 1 * ?',
  '0 0 9 ? * */2',
  '0 0 9 ? * MON#2',
  '0 0 9 ? * 0-4',
  '0 0 9 ? * 1-7',
  '0 9 1-31 * 0-6',
  '0 9 */1 * */1',
  '0 13-5 * * *',
  '0 9-0 * * *',
  '0 9-12 * * *',
  '9-5 9-5 9 9-5 9-5 *',
  '@daily',
])('%j has only one meaning, and is accepted', (when) => {
  expect(dueTimes(when, undefined, thursday, 1)).toHaveLength(1);
});
