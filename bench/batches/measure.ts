/** Measures the time from a batch's due time until its last run starts, in a new mesh. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Deployment } from '../../test/system/processes/job-comparison/deployment.ts';
import type { Scenario } from '../../test/system/processes/job-comparison/scenarios.ts';
import { countRuns } from '../../test/system/processes/job-comparison/verdict.ts';

const leaseMs = 10_000;
const msMax = 150_000;

/** The instance logs the times, so the interval does not affect them. */
const pollMs = 200;

/** @param entry the path of a module that exports `createPeer` */
export function measureBatch(entry: string, scenario: Scenario): Promise<{ batchMs: number }> {
  return Deployment.run({ entry, scenario, leaseMs, msMax }, async (deployment) => {
    await deployment.prepare();
    while (countRuns(scenario.jobs, deployment.events()).unreported > 0) await sleep(pollMs);
    const events = deployment.events();
    const { lost, repeated } = countRuns(scenario.jobs, events);
    assert(
      lost + repeated === 0,
      `${lost} runs were skipped or rejected, and ${repeated} were repeated`,
    );
    return {
      batchMs: Math.max(...events.filter((it) => it.type === 'run').map((it) => it.delayMs)),
    };
  });
}
