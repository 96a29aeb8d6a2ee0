/**
 * Enforces the `maxHold` of a callback. The limit counts from the callback's start, which can be
 * long after the grant, so it is not part of the claim (rule 6.11).
 */

import type { Grant } from './held-lock.ts';

/** Calls `callback`. The lock is lost unless the callback finishes within `maxHoldMs`. */
export function callWithin<T>(
  grant: Grant,
  maxHoldMs: number,
  callback: () => T,
): T | Promise<Awaited<T>> {
  if (maxHoldMs === Infinity) return callback();
  grant.limitHold(maxHoldMs);
  let result: Promise<Awaited<T>>;
  try {
    result = Promise.resolve(callback());
  } catch (error) {
    result = Promise.reject(error);
  }
  // Other callbacks may run before a result is handled. If the result is ready now, it is handled
  // before the microtask below, and their time does not count.
  let wasReadyInTime = grant.holdLeftMs > 0;
  const onSuccess = (): void => {
    if (!wasReadyInTime) grant.endIfExpired();
    grant.liftLimit();
  };
  result.then(onSuccess, () => grant.liftLimit());
  void Promise.resolve().then(() => {
    wasReadyInTime = false;
  });
  return result;
}
