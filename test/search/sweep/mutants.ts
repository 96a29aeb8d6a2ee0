/** Measures the strength of the sweep by running it against mutants. */

import { type Mutant, mutants } from '../mutation/mutants.ts';
import { mutate } from '../mutation/mutate.ts';
import { stale } from '../mutation/search.ts';
import { Thread } from '../mutation/thread.ts';
import { play } from './play.ts';
import type { FailedRun } from './sweep.ts';

const safetyChecks = [
  'carry',
  'deadline',
  'exclusion',
  'leases',
  'one-mesh',
  'recovery',
  'told-first',
  'tokens',
];

export const safetyMutants: readonly Mutant[] = mutants.filter(({ check, rules }) => {
  return safetyChecks.includes(check) && rules.some((rule) => rule.startsWith('13.'));
});

/** The first failure that the mutant causes. Any check counts, not only the declared one. */
export async function findKiller(
  mutant: Mutant,
  selected: readonly string[],
): Promise<FailedRun | null> {
  const thread = new Thread('test/search/sweep/sweep.ts', mutate(mutant));
  try {
    for (const series of selected) {
      const failure = await thread.call<FailedRun | null>('failureOf', [series]);
      if (failure === null) continue;
      if (stale.test(failure.message)) {
        throw new Error(`${mutant.name} is stale: ${failure.message}`);
      }
      if ((await play(failure.run)).failure === null) return failure;
      throw new Error(`${failure.run} also fails without ${mutant.name}`);
    }
    return null;
  } finally {
    await thread.close();
  }
}
