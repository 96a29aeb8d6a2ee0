/** Plays seeded scenarios with batches of jobs under faults, and prints the counts of each. */

import { beforeAll, expect, test, vi } from 'vitest';
import { chooseLibrary, chooseSeed } from '../settings.ts';
import { describeScenario, drawScenario, scenarioCount } from './scenarios.ts';
import { playTrial } from './trial.ts';
import { brokenBounds } from './verdict.ts';

// Trials mostly wait for leases.
vi.setConfig({ maxConcurrency: 4 });

/** The default is fixed, so that a run with the last release plays the same scenarios. */
const seed = chooseSeed(1);
let entry: string;

beforeAll(async () => {
  entry = await chooseLibrary();
});

for (let number = 1; number <= scenarioCount; number++) {
  const scenario = drawScenario(seed, number);
  const title = `scenario ${number}: ${describeScenario(scenario)}`;
  test.concurrent(`${title} (SEED=${seed})`, async () => {
    const counts = await playTrial(entry, scenario);
    console.log(title, counts);
    expect(brokenBounds(scenario, counts)).toEqual([]);
  });
}
