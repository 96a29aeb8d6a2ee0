/** The due times of a schedule, also in the nights in which clocks change. */

import { expect, test } from 'vitest';
import { timetableOf } from '../../../src/peer/jobs/timetable.ts';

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
])('in %s after %s, instances agree on the due times whenever they ask', (zone, from) => {
  const texts = [
    '*/30 * * * *',
    '15,45 0-3 * * *',
    '30 2 * * *',
    '0 0 L * *',
    '0 0 31 * 5',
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
