/** Each story reaches its situation, within the first seeds of the campaign. */

import { expect, test } from 'vitest';
import { discoverySeeds, runSeed, storyOf, titleOf } from './scenario.ts';
import { storiesOfDiscovery } from './stories-of-discovery.ts';

const ofFixedVoters = Array.from({ length: 2_200 }, (_, at) => at + 1);
const ofDiscovery = Array.from(
  { length: discoverySeeds.slots },
  (_, at) => discoverySeeds.from + at,
);
const seeds = [...ofFixedVoters, ...ofDiscovery];

const stories = [
  ...new Map(ofFixedVoters.map(storyOf)),
  ...Object.entries(storiesOfDiscovery).filter(([title]) => title.startsWith('jobs')),
].filter(([, { goal }]) => goal !== undefined);

test.each(stories)('a story reaches its goal: %s', async (title, { goal = '' }) => {
  const reached: string[] = [];
  for (const seed of seeds.filter((each) => titleOf(each) === title)) {
    if (!reached.includes(goal)) reached.push(...(await runSeed(seed)).witnessed);
  }
  expect(reached).toContain(goal);
});
