/** The counts and bounds of the job comparison. */

import { describe, expect, test } from 'vitest';
import type { Fault, Scenario } from './scenarios.ts';
import { brokenBounds, type Counts, countRuns, type Event } from './verdict.ts';

const run = (job: number, delayMs = 0): Event => ({ type: 'run', job, delayMs });
const report = (job: number): Event => ({ type: 'report', job });
const none: Counts = { lost: 0, skipped: 0, repeated: 0, unreported: 0, late: 0 };

function check(
  type: Fault['type'] | null,
  scenario: Partial<Scenario>,
  counts: Partial<Counts>,
): string[] {
  const fault = type && { type, atRun: 2 };
  return brokenBounds(
    { kind: 'singleton', workers: 2, workMs: 0, fault, ...scenario },
    { ...none, ...counts },
  );
}

describe('the counts', () => {
  test('do not let a repeat hide a lost run', () => {
    expect(countRuns(2, [run(0), run(0)])).toEqual({
      lost: 1,
      skipped: 0,
      repeated: 1,
      unreported: 1,
      late: 0,
    });
  });

  test('match each report to its own job', () => {
    const events = [run(0), report(0), report(1), report(1)];
    expect(countRuns(3, events)).toEqual({ ...none, lost: 2, unreported: 1 });
  });

  test('call only a lost job skipped', () => {
    const skip = (job: number): Event => ({ type: 'report', job, isSkip: true });
    const events = [run(0), skip(0), skip(1), report(2)];
    expect(countRuns(3, events)).toEqual({ ...none, lost: 2, skipped: 1 });
  });

  test('call a job late only if its first start is late', () => {
    const events = [run(0, 3_000), run(0, 9_000), run(1, 3_001)];
    expect(countRuns(2, events)).toEqual({ ...none, repeated: 1, late: 1 });
  });
});

describe('the verdict', () => {
  test('rejects a repeat', () => {
    expect(check('kill', {}, { repeated: 1 })).toEqual(['1 repeated']);
  });

  test.each([
    ['kill', 0, 64],
    ['kill', 12, 5],
    ['pause', 30, 2],
    ['pause-voter', 60, 1],
    [null, 5, 11],
  ] as const)('lets the fault %s lose jobs of %i ms up to a window of %i', (type, workMs, lost) => {
    expect(check(type, { workMs }, { lost })).toEqual([]);
    expect(check(type, { workMs }, { lost: lost + 1 })).toEqual([
      `${lost + 1} lost, but the bound is ${lost}`,
    ]);
  });

  test('lets an exit lose a scheduled run, but no singleton run', () => {
    expect(check('exit', { kind: 'schedule' }, { lost: 1 })).toEqual([]);
    expect(check('exit', {}, { lost: 1 })).toEqual(['1 lost, but the bound is 0']);
  });

  test("requires a report of a schedule's lost run", () => {
    const counts = { lost: 1, unreported: 1 };
    const broken = ['1 unreported'];
    expect(check('kill', { kind: 'schedule' }, counts)).toEqual(broken);
    expect(check('pause', { kind: 'schedule', workers: 1 }, counts)).toEqual(broken);
    expect(check('kill', { kind: 'schedule', workers: 1 }, counts)).toEqual(broken);
    expect(check('kill', { kind: 'singleton' }, counts)).toEqual([]);
  });

  test('accepts skipped schedules beyond the window only if no instance survived', () => {
    const alone = { kind: 'schedule', workers: 1 } as const;
    const counts = { lost: 100, skipped: 36 };
    expect(check('kill', alone, counts)).toEqual([]);
    expect(check('kill', alone, { ...counts, skipped: 35 })).toHaveLength(1);
    expect(check('kill', { kind: 'schedule' }, counts)).toHaveLength(1);
    expect(check('pause', alone, counts)).toHaveLength(1);
  });

  test('accepts late runs', () => {
    expect(check(null, {}, { late: 300 })).toEqual([]);
  });
});
