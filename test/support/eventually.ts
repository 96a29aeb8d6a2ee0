/** Waits for real sockets or processes in a vitest test. Other programs use until.ts. */

import { vi } from 'vitest';

interface Polling {
  readonly interval?: number;
  readonly timeout?: number;
}

/** Polls frequently, and times out within the default `discoveryDelay`. */
export const soon: Polling = { interval: 10, timeout: 30_000 };

/** Repeats `check` until it passes. It gives up before the test does, and shows the last error. */
export function eventually<Value>(
  check: () => Promise<Value> | Value,
  polling: Polling = {},
): Promise<Value> {
  return vi.waitFor(check, { timeout: 55_000, ...polling });
}
