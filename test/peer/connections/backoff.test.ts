/**
 * The delay before a redial.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type RedialReason, redialDelayMs } from '../../../src/peer/connections/backoff.ts';

const leaseMs = 10_000;

function delay(setback: RedialReason, attempts: number, random = 0.999_999): number {
  return Math.round(redialDelayMs({ redialReason: setback, attempts, leaseMs, random }));
}

describe('redialDelayMs()', () => {
  test.each<[RedialReason, readonly number[]]>([
    ['lost', [25, 25, 50, 100, 200, 400, 800, 1_000, 1_000]],
    ['failed', [50, 50, 100, 200, 400, 800, 1_000, 1_000, 1_000]],
    ['refused', [500, 500, 1_000, 2_000, 4_000, 8_000, 10_000, 10_000, 10_000]],
    ['duplicate', [250, 250, 250, 250, 250, 250, 250, 250, 250]],
  ])('follows the backoff schedule for the reason %s, up to its limit', (setback, delays) => {
    expect(delays.map((_, attempts) => delay(setback, attempts))).toEqual(delays);
  });

  test('is reduced by up to half by jitter', () => {
    expect(delay('failed', 1, 0)).toBe(25);
    expect(delay('failed', 1, 0.5)).toBe(38);
  });

  test('lets a suspected duplicate redial several times before refusals become fatal', () => {
    for (const lease of [300, 3_000, 10_000]) {
      const wait = redialDelayMs({
        redialReason: 'duplicate',
        attempts: 9,
        leaseMs: lease,
        random: 0.99,
      });
      expect(wait * 2).toBeLessThanOrEqual(lease / 20);
    }
  });

  test('is finite and positive for any number of attempts', () => {
    const setbacks = fc.constantFrom<RedialReason>('lost', 'failed', 'refused', 'duplicate');
    fc.assert(
      fc.property(
        setbacks,
        fc.nat(),
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        (setback, count, random) => {
          const wait = redialDelayMs({ redialReason: setback, attempts: count, leaseMs, random });
          expect(wait).toBeGreaterThan(0);
          expect(wait).toBeLessThanOrEqual(10_000);
        },
      ),
    );
  });
});
