/** Waits for real processes, in a program without vitest. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

export async function until(
  what: string,
  isTrue: () => boolean | Promise<boolean>,
  msMax = 30_000,
): Promise<void> {
  for (const signal = AbortSignal.timeout(msMax); !(await isTrue()); await sleep(20)) {
    assert(!signal.aborted, `Timed out after ${msMax} ms waiting until ${what}`);
  }
}
