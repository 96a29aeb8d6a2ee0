/** A thread of the campaign. It runs each seed that it receives, and answers with the outcome. */

import { parentPort, workerData } from 'node:worker_threads';
import { asFailure, type Failure } from './failure-of.ts';
import { runSeed, type SeedReport } from './scenario.ts';

export type Outcome = SeedReport | Failure;

parentPort?.on('message', async (seed: number) => {
  const outcome = await runSeed(seed, { shrink: false, twice: workerData.twice }).catch(asFailure);
  parentPort?.postMessage(outcome satisfies Outcome);
});
