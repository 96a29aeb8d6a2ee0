/** Checks for the locks that a process had in use when it vanished (rule 13.25). */

import assert from 'node:assert/strict';
import { InUseDirectory } from '../../../src/peer/runtime/in-use-lists.ts';

/** Without this, the processes that a test starts count as development, and list no locks. */
export const production = { NODE_ENV: 'production' } as const;

/** A list is renewed every second, and a busy process renews it up to a second late. */
const waitMsMin = 8_000;
const waitMsMax = 11_000;

/** @param ms from the holder's exit until the next grant, with a lease of at least 10 s */
export function assertWaitedForLease(ms: number): void {
  const message = `The vanished holder's lock must move after about 10 s, not ${ms.toFixed()} ms`;
  assert(ms > waitMsMin && ms < waitMsMax, message);
}

/** Returns the names that the peers of a discovery directory list as in use. */
export function namesInUse(directory: string): string[] {
  const lists = new InUseDirectory(directory).read(new Set());
  return lists.flatMap(({ resources }) => resources.map(({ name }) => name));
}
