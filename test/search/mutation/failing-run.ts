/** Runs an entry of seeds.json, which is a campaign run or a series of the fault sweep. */

import { failureOf as failureOfRun } from '../campaign/failure-of.ts';
import { allSeries, failureOf as failureOfSeries } from '../sweep/sweep.ts';
import type { Failure } from './search.ts';

export function failureOf(name: string): Promise<Failure | null> {
  return allSeries.includes(name) ? failureOfSeries(name) : failureOfRun(name);
}
