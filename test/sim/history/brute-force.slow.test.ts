/** The history checker agrees with a brute-force checker that tries every order. */

import { expect, test } from 'vitest';
import { checkHistory } from '../../../src/sim/history/check-history.ts';
import { Stream } from '../../../src/sim/world/random.ts';
import { hasOrder } from './brute-force.ts';
import { drawSample } from './random-history.ts';

test('verdicts and explanations match brute force on 10,000 random histories', () => {
  const chance = Stream.of(1, 'histories');
  const met = { illegal: 0, shrunk: 0, neededDowngrade: 0 };
  for (let count = 0; count < 10_000; count += 1) {
    const { history, model } = drawSample(chance);
    const sample = JSON.stringify({ model, history });
    const judged = checkHistory(history, model);
    const searched = checkHistory(history, { ...model, searchesAll: true });
    expect(judged.verdict, sample).toBe(hasOrder(history, model) ? 'ok' : 'illegal');
    expect(searched.verdict, sample).toBe(judged.verdict);
    if (judged.verdict === 'illegal') {
      const shown = history.filter((_, index) => judged.because.includes(index));
      expect(hasOrder(shown, model), sample).toBe(false);
      expect(judged.because, sample).toContain(judged.unplaced);
      met.illegal += 1;
      if (shown.length < history.length) met.shrunk += 1;
    } else {
      const others = history.filter(({ op }) => op !== 'downgrade');
      if (!hasOrder(others, model)) met.neededDowngrade += 1;
    }
  }
  expect(met.illegal).toBeGreaterThan(3_000);
  expect(met.illegal).toBeLessThan(7_000);
  expect(met.shrunk).toBeGreaterThan(700);
  expect(met.neededDowngrade).toBeGreaterThan(20);
});
