/** The soak test's checks distinguish a small leak from noise. */

import { expect, test } from 'vitest';
import { leakedIds, recentCount, type Sample, trendsOf } from './flatness.ts';

const heap = 'heap without code, KiB';
const names = 2_000_000;
const departures = 300;

/** Returns the figures that grow in a 30-minute run that leaks these total amounts. */
function grown(leaks: Partial<Sample>, length = 360): string[] {
  const samples = Array.from({ length }, (_, at): Sample => {
    const warmUp = 3_000 * Math.min(1, at / 50);
    const cache = (at * 377) % 1_300;
    const healthy = {
      [heap]: 6_000 + warmUp + cache,
      'buffers, KiB': 2_400 + (at % 7 === 0 ? 500 : 0),
      handles: 13 + (at % 4),
      descriptors: 26 + (at % 5),
      series: 130 + (at % 6),
      'files in the directory': 5 + (at % 2),
    };
    for (const [figure, leak] of Object.entries(leaks)) {
      healthy[figure as keyof Sample] += (leak * at) / length;
    }
    return healthy;
  });
  return trendsOf(samples, 1_800).flatMap(({ figure, isFlat }) => (isFlat ? [] : [figure]));
}

test('a warm-up, peaks and a cache that empties itself are not leaks', () => {
  expect(grown({})).toEqual([]);
});

test.each<[string, keyof Sample, number]>([
  ['a quarter of a byte for each name', heap, names / 4 / 1_024],
  ['2 KiB for each departure', heap, 2 * departures],
  ['a buffer of 1 KiB for each departure', 'buffers, KiB', departures],
  ['a handle for every tenth departure', 'handles', departures / 10],
  ['a descriptor for every tenth departure', 'descriptors', departures / 10],
  ['a series for every fifth departure', 'series', departures / 5],
  ['a file for every 50th departure', 'files in the directory', departures / 50],
])('%s is a leak', (_, figure, amount) => {
  expect(grown({ [figure]: amount })).toEqual([figure]);
});

test('too few samples prove nothing', () => {
  expect(grown({}, 5)).toContain(heap);
});

test('retaining the ID of every fifth departed peer is a leak, but the latest IDs are not', () => {
  const departed = Array.from({ length: departures }, (_, at) => `host-${1_000 + at}`);
  const recent = departed.slice(-recentCount);
  expect(leakedIds(JSON.stringify(recent), departed)).toEqual([]);
  const fifths = departed.filter((_, at) => at % 5 === 0);
  expect(leakedIds(JSON.stringify(fifths), departed)).toContain('host-1005');
});
