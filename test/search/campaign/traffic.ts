/** Random calls. Each run omits most kinds of calls, so that the remaining kinds interact often. */

import type { Kind, Wish } from './calls.ts';
import type { Run } from './run.ts';

const themes: readonly (readonly Kind[])[] = [
  ['acquire'],
  ['acquire', 'request', 'try'],
  ['acquire', 'downgrade'],
  ['acquire', 'acquire', 'steal'],
  ['acquire', 'any', 'try any', 'permit'],
  ['acquire', 'contended'],
  ['acquire', 'query'],
  ['acquire', 'nest', 'nest', 'nest, downgrade', 'nest, release', 'nest, undeclared'],
  ['lead', 'resign', 'always', 'observe'],
];

/** Draws what the callers of a run are like. @returns what draws one of their calls */
export function drawHabits(run: Run): (holdLeases: number) => Wish {
  const { random } = run;
  const kinds = random
    .shuffled(themes)
    .slice(0, random.pick([1, 2, 3, themes.length]))
    .flat();
  const all = ['x', 'y', 'z'].slice(0, random.pick([1, 1, 2, 3]));
  const [shares = 0, lingers = 0] = [0, 1].map(() => random.pick([0, 0.4, 0.9]));
  const sometimes = (chance: number, leases: number): number | undefined => {
    return random.chance(chance) ? 1 + run.leases(0, leases) : undefined;
  };
  return (holdLeases) => {
    const kind = random.pick(kinds);
    const takesSeveral = /any|nest|permit/.test(kind) || random.chance(0.2);
    return {
      kind,
      names: random.shuffled(all).slice(0, takesSeveral ? random.between(2, 3) : 1),
      holdMs: run.leases(0, 2 * holdLeases),
      mode: random.chance(shares) ? 'shared' : 'exclusive',
      timeout: sometimes(0.15, 1),
      giveUpMs: sometimes(0.1, 1),
      maxHold: sometimes(0.08, 0.5),
      linger: sometimes(lingers, 2),
    };
  };
}

/** A few callers, each on its node, call again and again for `forMs`. */
export async function traffic(run: Run, forMs: number): Promise<void> {
  const { random, sim } = run;
  const drawWish = drawHabits(run);
  const endMs = sim.now + forMs;
  const caller = async (): Promise<void> => {
    const node = random.pick(sim.nodes);
    const holdLeases = random.pick([0, 0.02, 0.05, 0.1, 0.3, 0.6]);
    const restLeases = random.pick([0.1, 0.4, 0.8, 1.5]);
    for (let left = random.between(4, 12); left > 0; left -= 1) {
      const restMs = run.leases(0, restLeases);
      if (sim.now + restMs > endMs) return;
      await sim.sleep(restMs);
      run.call(node, [drawWish(holdLeases)]);
    }
  };
  await Promise.all([sim.sleep(forMs), ...Array.from({ length: random.between(3, 6) }, caller)]);
}
