/** The `service` suite compares the right figures, and counts each pair that a stall delays. */

import { describe, expect, test } from 'vitest';
import type { LockClient } from './clients/lock-client.ts';
import { correctedHoldMs } from './service/delay.ts';
import { pacedTable, serviceFigures } from './service/figures.ts';
import { runPaced } from './service/loops.ts';
import { summarizeRounds } from './steps.ts';

describe('the ratios', () => {
  const round = {
    'local.lockmesh-3.pairP50Ms': 3,
    'local.redis.pairP50Ms': 2,
    'delayed.lockmesh-3.pairP50Ms': 3,
    'delayed.redis.pairP50Ms': 6,
    'busy.lockmesh-3.pairP50Ms': 1,
    'busy.redis.pairP50Ms': 1,
    'busy.lockmesh-3.pairP99Ms': 40,
    'busy.redis.pairP99Ms': 10,
  };

  test('compare p50, or p99 in the setting with busy neighbors', () => {
    expect(summarizeRounds('', serviceFigures, [round]).summary.figures).toEqual({
      localP50OverRedis: 1.5,
      delayedP50OverRedis: 0.5,
      busyP99OverRedis: 4,
    });
  });

  test('are missing without Redis', () => {
    const { summary } = summarizeRounds('', serviceFigures, [{ 'local.lockmesh-3.pairP50Ms': 3 }]);
    expect(summary.figures.localP50OverRedis).toBeNull();
  });

  test('are shown with their range across the rounds, as are the latencies', () => {
    const rounds = [round, { ...round, 'local.lockmesh-3.pairP50Ms': 5 }];
    expect(summarizeRounds('', serviceFigures, rounds).table).toMatch(/2\.000 +1\.500 to 2\.500/);
    const table = pacedTable('local', ['lockmesh-3', 'redlock-3'], rounds);
    expect(table).toMatch(/lockmesh-3 +4\.00 +3\.00 to 5\.00/);
    expect(table).not.toContain('redlock-3');
  });
});

test.each([
  { holdMs: 1, relayedMs: 3, corrected: 0.75 },
  { holdMs: 0.5, relayedMs: 2, corrected: 0.75 },
  { holdMs: 1, relayedMs: 9, corrected: 0 },
  { holdMs: 1, relayedMs: 1, corrected: 1 },
])('the relay adjusts its delay to add 1 ms each way: %j', ({ holdMs, relayedMs, corrected }) => {
  expect(correctedHoldMs(holdMs, { directMs: 0.5, relayedMs })).toBe(corrected);
});

describe('paced pairs', () => {
  const allDue = { fromMs: 0, everyMs: 0, count: 3, prefix: 'k' };
  const clientOf = (acquire: LockClient['acquire']): LockClient => ({
    acquire,
    close: async () => {},
  });

  test('start while earlier pairs are still waiting, each with its own lock name', async () => {
    const keys: string[] = [];
    const grants: (() => void)[] = [];
    const client = clientOf(
      (key) =>
        new Promise((resolve) => {
          keys.push(key);
          grants.push(() => resolve({ release: async () => {} }));
          if (keys.length === allDue.count) for (const grant of grants) grant();
        }),
    );
    await runPaced(client, allDue);
    expect(keys).toEqual(['k:0', 'k:1', 'k:2']);
  });

  test('fail the measurement if one pair fails', async () => {
    const client = clientOf(() => Promise.reject(new Error('No quorum')));
    await expect(runPaced(client, allDue)).rejects.toThrow('No quorum');
  });
});
