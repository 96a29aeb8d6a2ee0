/** Runs rows of the deploy table with one version, on all cores. */

import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { type LastingFault, lastingFaults } from './lasting-faults.ts';
import type { FaultOutcome } from './lasting-run.ts';
import { type Setup, setups } from './setups.ts';
import type { Summary } from './summary.ts';

export type Row = Setup | LastingFault;

/** A deploy has a summary, and a lasting fault has the outcome of each run. */
export type Result = Summary | FaultOutcome[];

export const allRows: readonly Row[] = [...setups, ...lastingFaults];

/**
 * @param directory has the version's sources
 * @param onResult is called as each row finishes, so the order varies
 */
export async function runRows(
  directory: string,
  rows: readonly Row[],
  onResult: (row: Row, result: Result) => void,
): Promise<void> {
  const queue = rows.values();
  const work = async (): Promise<void> => {
    await using worker = new Worker(new URL('./worker.ts', import.meta.url), {
      workerData: directory,
    });
    for (const row of queue) {
      worker.postMessage(row);
      const [result] = await once(worker, 'message').catch((cause) => {
        throw new Error(`The row "${row.name}" failed in ${directory}`, { cause });
      });
      onResult(row, result);
    }
  };
  await Promise.all(Array.from({ length: Math.min(availableParallelism(), rows.length) }, work));
}
