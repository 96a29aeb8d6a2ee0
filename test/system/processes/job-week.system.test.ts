/**
 * The job in jobs.md must complete once in each of eight nights, each with a different event.
 *
 * The test reads the cron expression and options from jobs.md. Each event is listed with the
 * evidence that it was timed correctly:
 *
 * - A restart one hour after the run: the run completed before the shutdown.
 * - A rolling update during the run: the work's signal aborted.
 * - A restart of all instances during the run: the work's signal aborted.
 * - A crash during the run: the killed process was running an attempt.
 * - A two-minute reboot at the due time: no attempt started before the shutdown.
 * - A four-hour outage: no attempt started before the processes were killed.
 * - A failed run, with a fix and a restart six hours later: the first attempt and all retries
 *   failed.
 * - A five-minute database outage: the first attempt failed.
 *
 * The processes see a shifted `Date.now`, while timers, leases and backoff use real time. The
 * backoff and the database outage are both 100 times shorter than stated, and
 * `test/peer/jobs/surprising-runs.test.ts` runs them at full length on a manual clock. The clock
 * skips hours only while no instance is running, so there is also a full shutdown between nights.
 *
 * The clock pauses just before each due time until all instances are ready, and the test decides
 * when an attempt finishes. A busy machine therefore cannot make an event miss its run.
 */

import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'vitest';
import { defaultRetryDelayMs } from '../../../src/peer/jobs/schedules/next-step.ts';
import { JobService } from '../../support/machine/job-service.ts';
import { removeAtExit } from '../../support/remove-at-exit.ts';

/** Begins just before the due time, with `count` ready instances. */
type Night = (service: JobService, count: number) => Promise<void>;

const hourMs = 3_600_000;

/** Backoff uses real time, so it and the database outage are both shortened by this factor. */
const speedup = 100;

const nights: Readonly<Record<string, Night>> = {
  async 'a restart after the run'(service, count) {
    service.runClock();
    await service.waitFor('completed');
    await service.stop('close');
    service.runClock(hourMs);
    await service.start(count);
  },

  async 'a rolling deploy during the run'(service) {
    service.work = 'hang';
    service.runClock();
    await service.waitFor('started');
    await service.roll();
    await service.waitFor('aborted');
    service.completeWork();
  },

  async 'a restart of all instances during the run'(service, count) {
    service.work = 'hang';
    service.runClock();
    await service.waitFor('started');
    await service.stop('close');
    await service.waitFor('aborted');
    service.completeWork();
    await service.start(count);
  },

  async 'a crash during the run'(service) {
    service.work = 'hang';
    service.runClock();
    const { instance } = await service.waitFor('started');
    await service.stop('kill', [instance]);
    assert.equal(service.events('aborted').length, 0, 'The run stopped before the crash');
    service.completeWork();
    await service.start(1);
  },

  'a short reboot at the due time': outage('close', 120_000),

  'an outage of four hours': outage('kill', 4 * hourMs),

  async 'a failing night, then a fix and a restart'(service, count) {
    service.work = 'fail';
    service.runClock();
    await service.waitFor('failed', 1 + (service.job.options.retries ?? 0));
    // A failure during `close()` would count as an interruption, and earn a free attempt.
    await service.settle();
    await service.stop('close');
    service.completeWork();
    service.runClock(6 * hourMs);
    await service.start(count);
  },

  async 'a database outage of five minutes'(service) {
    service.work = 'fail';
    service.runClock();
    await service.waitFor('failed');
    await sleep(300_000 / speedup);
    service.completeWork();
  },
};

function outage(how: 'close' | 'kill', ms: number): Night {
  return async (service, count) => {
    await service.stop(how);
    assert.equal(service.events('started').length, 0, 'The run started before the outage');
    service.runClock(ms);
    await service.start(count);
  };
}

for (const count of [1, 2]) {
  const instances = count === 1 ? 'one instance' : 'two instances';
  test.concurrent(`the manual's job completes once in each night, on ${instances}`, async () => {
    // In /tmp, because the path of a socket must be short.
    const directory = removeAtExit(mkdtempSync('/tmp/lockmesh-'));
    await JobService.run(directory, (service) => playWeek(service, count));
  });
}

async function playWeek(service: JobService, count: number): Promise<void> {
  const { options, when } = service.job;
  const retryDelay = (options.retryDelay ?? defaultRetryDelayMs) / speedup;
  service.job = { when, options: { ...options, retryDelay } };
  const dueTimes = new Map<string, number>();
  for (const [name, play] of Object.entries(nights)) {
    service.nextNight();
    dueTimes.set(name, service.due);
    await service.start(count);
    await play(service, count).catch((error) => assert.fail(`In ${name}: ${error.stack}`));
    await service.waitFor('completed').catch(() => {}); // a lost run is counted below
    await service.settle();
    await service.stop('close');
  }
  const results = [...dueTimes].map(([name, due]) => {
    return { name, runs: service.events('completed', due).length };
  });
  const completed = results.filter(({ runs }) => runs > 0).length;
  const repeated = results.reduce((sum, { runs }) => sum + runs, 0) - completed;
  const lost = results.length - completed;
  const summary = `${completed} completed, ${repeated} repeated, ${lost} lost`;
  const details = results.map(({ name, runs }) => `${runs} completed: ${name}`);
  assert(completed === 8 && repeated === 0, [summary, ...details, ...service.warnings].join('\n'));
}
