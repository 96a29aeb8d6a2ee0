/** Plays an entry of seeds.json: a run of the campaign, or a series of the bootstrap sweep. */

import { failureOf as failureOfRun } from '../campaign/failure-of.ts';
import { allSeries, failureOf as failureOfSeries } from '../sweep/sweep.ts';
import type { Failure } from './search.ts';

export function failureOf(name: string): Promise<Failure | null> {
  return allSeries.includes(name) ? failureOfSeries(name) : failureOfRun(name);
}
