/** The benchmark's statistics match their definitions. */

import { describe, expect, test } from 'vitest';
import { mediansOf } from './raw.ts';
import { median, quantile } from './statistics.ts';

describe('median', () => {
  test('is the middle value, regardless of input order', () => {
    expect(median([30, 1, 2])).toBe(2);
  });

  test('is the mean of the two middle values for an even count', () => {
    expect(median([4, 1, 2, 100])).toBe(3);
  });

  test('of an empty list is NaN', () => {
    expect(median([])).toBeNaN();
  });

  test('of a measurement covers only the rounds that include it', () => {
    expect(mediansOf([{ a: 1, b: 7 }, { a: 5 }, { a: 2 }])).toEqual({ a: 2, b: 7 });
  });
});

describe('quantile', () => {
  const hundred = Float64Array.from({ length: 100 }, (_, at) => 100 - at);

  test.each([
    [0, 1],
    [0.5, 50],
    [0.99, 99],
    [1, 100],
  ])('%f of 1 to 100 is %i', (share, expected) => {
    expect(quantile(hundred, share)).toBe(expected);
  });

  test('does not reorder its input', () => {
    expect(hundred[0]).toBe(100);
  });

  test('of an empty list is NaN', () => {
    expect(quantile(new Float64Array(), 0.5)).toBeNaN();
  });
});
