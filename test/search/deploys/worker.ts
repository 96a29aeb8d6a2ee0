/** Runs rows of the deploy table with one version. Each simulator needs its own thread. */

import { parentPort, workerData } from 'node:worker_threads';
import { type Outcome, simulateDeploy } from './deploy.ts';
import type { Setup } from './setups.ts';
import { loadSimulator } from './simulator.ts';
import { summarize } from './summary.ts';

const { directory, seeds } = workerData as { directory: string; seeds: number };
const simulator = await loadSimulator(directory);

parentPort?.on('message', async (setup: Setup) => {
  const outcomes: Outcome[] = [];
  for (let seed = 1; seed <= seeds; seed += 1) {
    outcomes.push(await simulateDeploy(simulator, setup, seed));
  }
  parentPort?.postMessage(summarize(outcomes));
});
