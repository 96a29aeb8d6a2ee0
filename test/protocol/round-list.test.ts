/**
 * A list of rounds next to an array: the same whoever leaves, and as quick for many as for few.
 */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Round } from '../../src/protocol/coordinator/round.ts';
import { RoundList } from '../../src/protocol/coordinator/round-list.ts';

/** Nothing else of a round is looked at. */
function roundOf(number: number, onLook: () => void = () => {}): Round {
  const round = {
    get order(): number {
      onLook();
      return number;
    },
  };
  return round as Round;
}

function fill(list: RoundList, count: number, onLook?: () => void): Round[] {
  const rounds = Array.from({ length: count }, (_, index) => roundOf(index + 1, onLook));
  for (const round of rounds) list.push(round);
  return rounds;
}

describe('RoundList', () => {
  test('is an array in the order asked, whoever leaves', () => {
    const property = fc.property(fc.array(fc.nat(), { minLength: 1, maxLength: 40 }), (picks) => {
      const list = new RoundList();
      const rounds = fill(list, 3_000);
      for (const pick of picks) {
        const at = pick % rounds.length;
        const [gone, next] = rounds.slice(at, at + 2);
        if (gone === undefined) return;
        expect(list.indexOf(gone)).toBe(at);
        expect(list.after(gone).next().value).toBe(next);
        // A run of them, so that whole pages go.
        for (const round of rounds.splice(at, 1 + (pick % 300))) list.remove(round);
        expect(list.after(gone).next().value).toBe(rounds[at]);
        expect(list.size).toBe(rounds.length);
        expect(list.first).toBe(rounds[0]);
        expect(list.last).toBe(rounds.at(-1));
        if (rounds.length === 0) return;
      }
      expect([...list]).toEqual(rounds);
    });
    fc.assert(property, { numRuns: 50 });
  });

  test('finds one of 50,000 by a look at a few', () => {
    let looks = 0;
    const list = new RoundList();
    const rounds = fill(list, 50_000, () => {
      looks += 1;
    });
    expect(looks).toBe(0);
    for (const round of rounds.filter((_, index) => index % 1_000 === 500)) {
      list.indexOf(round);
      list.after(round).next();
      list.remove(round);
    }
    expect(looks).toBeLessThan(50 * 100);
  });
});
