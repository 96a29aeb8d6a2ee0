/** Each story with fixed voters that has a `goal` reaches it within its first few runs. */

import { expect, test } from 'vitest';
import { playRun } from './scenario.ts';
import { ofFixedVoters, runsOf } from './stories.ts';

const stories = [...ofFixedVoters].filter(([, { goal }]) => goal !== undefined);

test.each(stories)('a story reaches its goal: %s', async (title, { goal = '', share }) => {
  const reached: string[] = [];
  for (const name of runsOf(new Map([[title, { share }]]), '', 28 * share)) {
    if (!reached.includes(goal)) reached.push(...(await playRun(name)).witnessed);
  }
  expect(reached).toContain(goal);
});
