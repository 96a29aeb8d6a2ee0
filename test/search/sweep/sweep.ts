/** Chooses the runs of the sweep. A *series* is one kind of fault at each step of one scope. */

import { Stream } from '../../../src/sim/world/random.ts';
import type { Failure } from '../campaign/failure-of.ts';
import { parsePlan } from './plan.ts';
import { play } from './play.ts';
import { scopes } from './scopes.ts';

export interface Verdict {
  readonly run: string;
  readonly failure: Failure | null;
}

export interface Pairs {
  /** The number of runs for each series. */
  readonly count: number;
  readonly seed: number;
}

/** Each is named `SCOPE/FAULT`. */
export const allSeries: readonly string[] = scopes.flatMap(({ name, source }) => {
  return Object.keys(source.faults).map((fault) => `${name}/${fault}`);
});

/** Plays the scope without a fault, and then with the fault at each of that run's steps. */
async function* singleFaults(series: string): AsyncGenerator<Verdict> {
  const { scope } = parsePlan(`${series}@0`);
  const { failure, steps } = await play(scope.name);
  yield { run: scope.name, failure };
  if (failure !== null) return;
  if (steps.size === 0) throw new Error(`The sweep has seen no step in ${scope.name}`);
  for (let step = 0; step < steps.size; step++) {
    const run = `${series}@${step}`;
    yield { run, failure: (await play(run)).failure };
  }
}

/** Draws a run of the series, and adds any second fault at one of that run's later steps. */
async function* faultPairs(series: string, { count, seed }: Pairs): AsyncGenerator<Verdict> {
  const { scope } = parsePlan(`${series}@0`);
  const random = Stream.of(seed, series);
  const undisturbed = await play(scope.name);
  for (let drawn = 0; drawn < count; drawn++) {
    const first = random.below(undisturbed.steps.size);
    const { steps } = await play(`${series}@${first}`);
    const last = steps.size - 1;
    const second = random.between(Math.min(first + 1, last), last);
    const run = `${series}@${first}/${random.pick(Object.keys(scope.source.faults))}@${second}`;
    yield { run, failure: (await play(run)).failure };
  }
}

/** Plays a whole series, with single faults or with pairs. */
export function verdictsOf(series: string, pairs?: Pairs): Promise<Verdict[]> {
  return Array.fromAsync(pairs ? faultPairs(series, pairs) : singleFaults(series));
}

/** The first failure in a series. A thread with a mutant calls this. */
export async function failureOf(series: string): Promise<Failure | null> {
  for await (const { failure } of singleFaults(series)) {
    if (failure !== null) return failure;
  }
  return null;
}
