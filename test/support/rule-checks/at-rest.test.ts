/** `checkAtRest()` on a standalone peer, whose cached locks have no timer. */

import { describe, expect, test } from 'vitest';
import { checkAtRest } from './run-checks.ts';
import { runSim } from './with-rules.ts';

function checkAfterRelease(linger: number, waitMs: number): Promise<unknown> {
  return runSim({ nodes: 1, seeds: 1 }, async (sim) => {
    await sim.node('a').peer.withLock('x', () => {}, { linger });
    await sim.sleep(waitMs);
    checkAtRest(sim);
  });
}

describe('a standalone peer', () => {
  test('is at rest once its cached lock has expired', async () => {
    await expect(checkAfterRelease(1_000, 30_000)).resolves.toBeDefined();
  });

  test('is not at rest while it still caches a lock', async () => {
    await expect(checkAfterRelease(60_000, 30_000)).rejects.toMatchObject({ source: 'rest' });
  });
});
