/** The stories of jobs reach their situations, within the seeds that CI runs. */

import { expect, test } from 'vitest';
import { discoverySeeds, runSeed, titleOf } from './scenario.ts';
import { storiesOfDiscovery } from './stories-of-discovery.ts';
import { storiesOfJobs } from './stories-of-jobs.ts';

const seeds = [
  ...Array.from({ length: 2_200 }, (_, at) => at + 1),
  ...Array.from({ length: discoverySeeds.slots }, (_, at) => discoverySeeds.from + at),
];

const stories = Object.entries({ ...storiesOfJobs, ...storiesOfDiscovery });

test.each(stories.filter(([title]) => title.startsWith('jobs')))(
  'a story reaches its goal: %s',
  async (title, { goal = '' }) => {
    const reached: string[] = [];
    for (const seed of seeds.filter((each) => titleOf(each) === title)) {
      if (!reached.includes(goal)) reached.push(...(await runSeed(seed)).witnessed);
    }
    expect(reached).toContain(goal);
  },
  60_000,
);
