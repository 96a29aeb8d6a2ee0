/** `npm run typecheck` verifies these uses of `Semaphore.request`. The file is never run. */

import type { Permit, PermitOptions, Semaphore } from '../../../src/peer/api/semaphore.ts';

type Work<T> = (permit: Permit) => T;

declare function withUnion<T>(first: PermitOptions | Work<T>, work?: Work<T>): Promise<Awaited<T>>;
declare function withTuples<T>(...args: [Work<T>] | [PermitOptions, Work<T>]): Promise<Awaited<T>>;

/** Stubs that were written for 0.5.0, whose options could only come first. */
export const stubs: Semaphore['request'][] = [withUnion, withTuples];

export function optionsLast(pool: Semaphore): Promise<number> {
  // @ts-expect-error The option is misspelled.
  void pool.request(() => 1, { maxHold: 1, timout: 1 });
  // @ts-expect-error The result is inferred.
  void (pool.request(() => 1, {}) satisfies Promise<string>);
  return pool.request(async ({ slot }) => slot, { timeout: 1 });
}
