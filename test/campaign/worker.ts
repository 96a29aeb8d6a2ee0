/** A thread of the campaign. It runs each seed that it receives, and answers with the outcome. */

import { parentPort, workerData } from 'node:worker_threads';
import type { SimReport } from '../../src/sim/index.ts';
import { asFailure, type Failure } from './failure-of.ts';
import { runSeed } from './scenario.ts';

export type Outcome = SimReport | Failure;

parentPort?.on('message', async (seed: number) => {
  const outcome = await runSeed(seed, { shrink: false, twice: workerData.twice }).catch(asFailure);
  parentPort?.postMessage(outcome satisfies Outcome);
});
