/** Plays one scenario on one release, until the fate of each run is known. */

import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../support/until.ts';
import { Deployment } from './deployment.ts';
import type { Scenario } from './scenarios.ts';
import { type Counts, countRuns } from './verdict.ts';

const leaseMs = 3_000;
const msMax = 90_000;

/** Long enough for the locks of a paused or crashed instance to expire. */
const expiryMs = 1.5 * leaseMs;

/** A missed run is reported 10 s after its lock is free (rule 15.31). */
const quietMsMax = expiryMs + 15_000;

const redeliveriesMax = 3;

/** @param entry the path of a module that exports `createPeer` */
export function playTrial(entry: string, scenario: Scenario): Promise<Counts> {
  return Deployment.run({ entry, scenario, leaseMs, msMax }, async (deployment) => {
    const due = await deployment.prepare();
    if (scenario.fault !== null) await outlastFault(deployment, scenario, due);
    if (scenario.kind === 'singleton') await redeliver(deployment);
    else await awaitSchedules(deployment, scenario.jobs);
    return countRuns(scenario.jobs, deployment.events());
  });
}

async function outlastFault(
  deployment: Deployment,
  { fault }: Scenario,
  due: number,
): Promise<void> {
  const { workers } = deployment;
  const { size } = workers;
  const hasFault = (): boolean => deployment.events().some(({ type }) => type === 'fault');
  await until('a worker causes the fault', hasFault, msMax);
  const expiry = sleep(expiryMs);
  if (fault?.type === 'kill' || fault?.type === 'exit') {
    await until('the worker has exited', () => workers.size < size);
    if (workers.size === 0)
      await (await deployment.startWorker('successor')).dispatch('prepare', due);
  }
  await expiry;
  deployment.resume();
}

/** Like a message broker, delivers the batch again until no call rejects. */
async function redeliver({ workers }: Deployment): Promise<void> {
  for (let delivery = 0; delivery < redeliveriesMax; delivery++) {
    const rejections = await Promise.all(workers.values().map((it) => it.dispatch('redeliver')));
    if (rejections.every((count) => count === 0)) return;
  }
}

/** Waits until each job has started or been reported, or until no more progress can be expected. */
async function awaitSchedules(deployment: Deployment, jobs: number): Promise<void> {
  let eventCount = 0;
  let progressAt = performance.now();
  for (;;) {
    // A repeat may follow the last first start, so the log must also have stopped growing.
    await sleep(1_000);
    const events = deployment.events();
    if (events.length > eventCount) progressAt = performance.now();
    else if (countRuns(jobs, events).unreported === 0) return;
    else if (performance.now() - progressAt > quietMsMax) return;
    eventCount = events.length;
  }
}
