/** The stories of change and of rollouts reach their situations. */

import { expect, test } from 'vitest';
import { runSeed, storyOf } from './scenario.ts';
import { storiesOfChange } from './stories-of-change.ts';
import { storiesOfRollouts } from './stories-of-rollouts.ts';

const seeds = Array.from({ length: 2_000 }, (_, seed) => seed);

test.each(
  Object.entries({ ...storiesOfChange, ...storiesOfRollouts }).filter(([, { goal }]) => goal),
)(
  'a story reaches its goal: %s',
  async (title, { goal = '' }) => {
    const reached: string[] = [];
    for (const seed of seeds.filter((each) => storyOf(each)[0] === title)) {
      if (!reached.includes(goal)) reached.push(...(await runSeed(seed)).witnessed);
    }
    expect(reached).toContain(goal);
  },
  60_000,
);
