/**
 * A campaign worker thread. It executes each run that it receives, and replies with the outcome.
 */

import { parentPort, workerData } from 'node:worker_threads';
import { asFailure, type Failure } from './failure-of.ts';
import { playRun, type SeedReport } from './scenario.ts';

export type Outcome = SeedReport | Failure;

parentPort?.on('message', async (name: string) => {
  const outcome = await playRun(name, { shrink: false, twice: workerData.twice }).catch(asFailure);
  parentPort?.postMessage(outcome satisfies Outcome);
});
