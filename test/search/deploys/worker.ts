/** Runs rows of the deploy table with one version. Each simulator needs its own thread. */

import assert from 'node:assert/strict';
import { parentPort, workerData } from 'node:worker_threads';
import { type Outcome, simulateDeploy } from './deploy.ts';
import { type LastingFault, placements } from './lasting-faults.ts';
import { type FaultOutcome, simulateFault } from './lasting-run.ts';
import type { Row } from './rows.ts';
import type { Setup } from './setups.ts';
import { loadSimulator } from './simulator.ts';
import { type Summary, summarize } from './summary.ts';

const seedCount = 16;
const simulator = await loadSimulator(workerData);

parentPort?.on('message', async (row: Row) => {
  parentPort?.postMessage(await ('parts' in row ? runFault(row) : runDeploy(row)));
});

async function runDeploy(setup: Setup): Promise<Summary> {
  const outcomes: Outcome[] = [];
  for (let seed = 1; seed <= seedCount; seed += 1) {
    outcomes.push(await simulateDeploy(simulator, setup, seed));
  }
  return summarize(outcomes);
}

/** Six runs cover all placements. The two discovery sources take turns. */
async function runFault(fault: LastingFault): Promise<FaultOutcome[]> {
  const fixed = await simulateFault(simulator, fault, { source: 'fixed', seed: 1, excused: [] });
  // A broken reference would excuse every host.
  if (fault.isGuaranteed) assert.deepEqual(fixed.lockedOut, []);
  const outcomes: FaultOutcome[] = [];
  const runs = fault.isGuaranteed ? placements.length : 3;
  for (let run = 0; run < runs; run += 1) {
    const turn = run + Number(fault.holdsLocks);
    const source = turn % 2 === 0 ? 'dns' : 'kubernetes';
    const trial = { source, seed: run + 1, excused: fixed.lockedOut } as const;
    outcomes.push(await simulateFault(simulator, fault, trial));
  }
  return outcomes;
}
