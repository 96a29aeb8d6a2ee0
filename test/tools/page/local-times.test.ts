/** The dashboard converts the times that lockmesh wrote, but not the application's. */

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { PeerWarning } from '../../../src/peer/api/events.ts';
import * as schedules from '../../../src/peer/jobs/schedules/schedule-warnings.ts';
import * as singletons from '../../../src/peer/jobs/singletons/job-warnings.ts';
import { localizeError, localizeWarning } from '../../../src/tools/page/local-times.ts';

beforeEach(() => void vi.stubEnv('TZ', 'Asia/Tokyo'));
afterEach(() => void vi.unstubAllEnvs());

const at = Date.UTC(2026, 0, 1, 3);
const own = '2020-02-02T02:02:02.000Z';
const job = `a "b" ${own}`;
const run = { lock: job, fire: at, next: at, startedAt: at, attempt: 1, peer: 'a' } as never;
const occurrence = { kind: 'time', value: at, isNow: false } as const;
const error = new Error(`No retries are left at ${own} for "x`);

test.each<[string, PeerWarning]>([
  ['a last attempt', schedules.failedWarning(run, { now: 1, afterRestart: 2 }, error)],
  ['an attempt with a retry', schedules.failedWarning(run, { now: 2, afterRestart: 2 }, error)],
  ['missed runs', schedules.missedWarning(job, at, at)],
  ['a cold start', schedules.possiblyMissedWarning([{ job, due: at }])],
  ['missing history', schedules.noHistoryWarning(run)],
  ['a hung run', schedules.hungWarning(run)],
  ['a skipped occurrence', singletons.skippedWarning(job, occurrence, 'overlap')],
  ['a future occurrence', singletons.futureWarning(job, occurrence)],
])("the warning about %s has local times, and the application's text", (_, { message, type }) => {
  const expected = message.replaceAll('2026-01-01T03:00:00.000Z', '12:00:00');
  expect(expected).not.toBe(message);
  expect(localizeWarning(type, message, at)).toBe(expected);
});

test("an error has local times only if it is lockmesh's own", () => {
  const { message } = singletons.noRoomError('x', occurrence);
  expect(localizeError(message, at)).toMatch(/^Cannot run occurrence 12:00:00 of job "x"/);
  expect(localizeError(error.message, at)).toBe(error.message);
  expect(localizeWarning('singleton', error.message, at)).toBe(error.message);
});
