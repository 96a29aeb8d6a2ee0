/** Waits for real sockets or processes in a vitest test. */

import { vi } from 'vitest';

/** Repeats `check` until it passes. It gives up before the test does, and shows the last error. */
export function eventually<Value>(check: () => Promise<Value> | Value): Promise<Value> {
  return vi.waitFor(check, { timeout: 55_000 });
}
