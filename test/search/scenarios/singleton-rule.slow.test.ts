/** Searches 2,000 seeds for a singleton occurrence that starts twice, or is lost in silence. */

import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { goals, playSingletonRule, type Source, simOptionsOf } from './singleton-rule.ts';

const seedsPerTest = 50;

const sources: readonly Source[] = ['folder', 'dns', 'folder', 'kubernetes'];

const batches = Array.from({ length: 2_000 / seedsPerTest }, (_, at) => ({
  first: 1 + at * seedsPerTest,
  last: (at + 1) * seedsPerTest,
  source: sources[at % sources.length] ?? 'folder',
}));

test.each(batches)(
  'each called occurrence starts once, or its loss is explained ($source, seeds $first to $last)',
  async ({ first, source }) => {
    const seeds = Array.from({ length: seedsPerTest }, (_, at) => first + at);
    const missed = new Set(goals);
    await runSim(simOptionsOf(source, seeds), async (sim) => {
      for (const goal of await playSingletonRule(sim, source)) missed.delete(goal);
    });
    // The first batch for each source must reach all goals. Among 40 batches, some miss a rare one.
    if (batches.find((batch) => batch.source === source)?.first === first)
      expect([...missed]).toEqual([]);
  },
);
