/**
 * Tests voter selection, voting and job startup together. A service on three hosts, with the
 * default timeouts, is upgraded from the last release, and loses the link between two hosts. An
 * instance is then killed while it waits for a lock, and restarts. Finally, the link is repaired
 * and the service is rolled back.
 *
 * No locks may overlap, no token may decrease, and no run may repeat. While all instances run the
 * current version, each due run must start or be reported.
 */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Fleet, first, type Plan, times } from '../processes/discovery/fleet.ts';
import type { Logbook, Page } from '../processes/discovery/logbook.ts';
import { invoiceMs, permitNames, schedules } from '../processes/discovery/mixed-load.ts';
import type { Incident } from '../processes/discovery/probe.ts';
import { now } from '../processes/messages.ts';

/** The third host is the only one that reaches both others, so its crash leaves no quorum. */
const victims = ['one end of the link', 'the third host'] as const;

type Victim = (typeof victims)[number];

const plan: Plan = { times: times.defaults, load: 'mixed', hasHostnames: true };

export async function requireIncident(release: string): Promise<void> {
  const runs = victims.map(async (victim) => {
    console.log(`${victim}: ${await Fleet.run(plan, (fleet) => play(fleet, release, victim))}`);
  });
  await Promise.allSettled(runs); // no fleet outlives the check
  await Promise.all(runs);
}

async function play(fleet: Fleet, release: string, victim: Victim): Promise<void> {
  const { logbook, site } = fleet;
  const current = fleet.library;
  fleet.library = release;
  await fleet.add(3);
  await logbook.formed(3);
  await serves(logbook);

  await logbook.runStep(`${victim}: an upgrade`, 'some locks', () => deploy(fleet, current));
  const lastReadyAt = Math.max(...logbook.running().map(({ readyAt }) => readyAt));
  const upgradedAt = Date.now() - (now() - lastReadyAt); // due times use the wall clock

  const [one, other, third] = logbook.running();
  assert(one && other && third);
  const hostsOf = (page: Page) => [fleet.instance(page).host];
  const repair = await site.partition(hostsOf(one), hostsOf(other), 'drop');
  await logbook.runStep(`${victim}: a broken link`, 'some locks', async () => {
    await sleep(3 * fleet.times.lease); // a lockout begins only when the voters change
    await serves(logbook);
    assert(!one.view?.isCalm && !other.view?.isCalm, 'Both ends must miss a voter');
  });

  const keepsQuorum = victim === 'one end of the link';
  const waiter = keepsQuorum ? one : third;
  await logbook.runStep(`${victim}: a crash`, keepsQuorum ? 'some locks' : 'the mesh', async () => {
    await killWaiter(fleet, waiter);
    if (keepsQuorum) await requirePromptGrants(fleet);
    await fleet.started(fleet.start(first(hostsOf(waiter))));
    await serves(logbook);
  });

  await logbook.runStep(`${victim}: a repair`, 'some locks', async () => {
    await repair();
    await logbook.formed(3);
    await serves(logbook);
    console.log(`${victim}: ${await requireDueRuns(logbook, upgradedAt)}`);
  });

  await logbook.runStep(`${victim}: a rollback`, 'some locks', () => deploy(fleet, release));
  await fleet.stop(...logbook.running());

  // The cost `the mesh` excuses a repeated run. Here, one of its two records always survives.
  const incidents = logbook.pages().flatMap((page) => page.incidents);
  const repeats = incidents.filter(({ type }) => type === 'repeated run');
  assert.deepEqual(repeats, []);
}

/** Restarts each instance on its own host, one at a time. */
async function deploy(fleet: Fleet, library: string): Promise<void> {
  const { logbook } = fleet;
  fleet.library = library;
  for (const page of logbook.running()) {
    const { child, errors, host } = await fleet.end(page, 'SIGTERM');
    assert.equal(child.exitCode, 0, errors);
    await fleet.started(fleet.start(host));
    await logbook.formed(3);
    await serves(logbook); // each mix of versions must do the work
  }
}

/** Kills an instance early in a different instance's turn, when it is waiting for `invoice`. */
async function killWaiter(fleet: Fleet, waiter: Page): Promise<void> {
  await fleet.logbook.until('a different instance holds the lock', () => {
    const { at, page } = fleet.logbook.lastGrants.get('invoice') ?? assert.fail();
    const progress = (now() - at) / invoiceMs;
    return page !== waiter && progress > 0.1 && progress < 0.3;
  });
  const grantedAt = waiter.grantedAt.get('invoice') ?? 0;
  await fleet.end(waiter, 'SIGKILL');
  assert(!wasGranted(waiter, 'invoice', grantedAt), 'The kill was late, and hit the holder');
}

/** Each survivor gets the lock and a permit long before the killed waiter's lease expires. */
async function requirePromptGrants({ logbook, times }: Fleet): Promise<void> {
  const killedAt = now();
  await logbook.until('both survivors get the lock', () => {
    return logbook.running().every((page) => wasGranted(page, 'invoice', killedAt));
  });
  // By now, a dead waiter would have collected all permits that the survivors held.
  const since = now();
  await logbook.until('both survivors get a permit', () => {
    return logbook.running().every((page) => gotPermit(page, since));
  });
  const waitedMs = Math.round(now() - killedAt);
  assert(waitedMs < times.lease / 2, `The killed waiter blocked the survivors for ${waitedMs} ms`);
}

/** Waits until each instance has had the lock and a permit, and all work has made progress. */
async function serves(logbook: Logbook): Promise<void> {
  const since = now();
  await logbook.until('each instance gets the lock and a permit', () => {
    const isServed = (page: Page): boolean =>
      wasGranted(page, 'invoice', since) && gotPermit(page, since);
    return logbook.running().filter(isServed).length === 3;
  });
  const untilSome = (what: string, isTrue: (page: Page) => boolean): Promise<void> => {
    return logbook.until(what, () => logbook.running().some(isTrue));
  };
  for (const name of [...permitNames, 'worker']) {
    await untilSome(`"${name}" is held`, ({ heldAt }) => (heldAt.get(name) ?? 0) > since);
  }
  for (const name of ['refresh', 'report', 'bill, attempt 2']) {
    await untilSome(`"${name}" runs`, ({ runs }) => {
      return runs.some(({ at, job }) => job.startsWith(name) && at > since);
    });
  }
}

function gotPermit(page: Page, since: number): boolean {
  return permitNames.some((name) => wasGranted(page, name, since));
}

function wasGranted({ grantedAt }: Page, name: string, since: number): boolean {
  return (grantedAt.get(name) ?? 0) > since;
}

/** Requires that each run that has been due since `from` starts or is reported. */
async function requireDueRuns(logbook: Logbook, from: number): Promise<string> {
  const to = Date.now();
  const readRuns = () => logbook.pages().flatMap((page) => page.runs);
  // A job reports its skipped runs when it resumes.
  await logbook.until('every job runs again', () => {
    const later = readRuns().filter(({ due }) => Number(due) > to);
    return schedules.every(({ job }) => later.some((run) => run.job === job));
  });
  const runs = readRuns();
  const incidents = logbook.pages().flatMap((page) => page.incidents);
  const counts = { started: 0, reported: 0 };
  const lost: string[] = [];
  for (const { job, second, stepSeconds } of schedules) {
    for (let due = Math.ceil(from / 1_000) * 1_000; due <= to; due += 1_000) {
      if ((due / 1_000) % stepSeconds !== second) continue;
      if (runs.some((run) => run.job === job && run.due === due)) counts.started += 1;
      else if (incidents.some((it) => it.job === job && reports(it, due))) counts.reported += 1;
      else lost.push(`${job} at ${new Date(due).toISOString()}`);
    }
  }
  assert(lost.length === 0, `These runs neither started nor were reported: ${lost.join(', ')}`);
  return `${counts.started} due runs started, and ${counts.reported} were reported`;
}

function reports({ code, due: firstDue = Infinity, message }: Incident, due: number): boolean {
  if (code === 'job-failed') return due === firstDue;
  if (code !== 'job-skipped') return false;
  // Only the message says where the skipped runs end: at its last time, unless that run started.
  const end = Date.parse(message.match(/\d{4}-\S+Z/g)?.at(-1) ?? '');
  return firstDue <= due && (message.includes('It resumed with') ? due < end : due <= end);
}
