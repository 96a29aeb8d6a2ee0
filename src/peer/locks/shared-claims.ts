/**
 * Lets a shared call use the claim of the shared lock around it. Otherwise the call would wait
 * behind a writer that waits for the call's own caller. The claim ends with the last of its locks.
 *
 * The async context only guesses the caller. Jobs that each start the next job could so keep one
 * claim for ever. To give the writer its turn, a chain of locks is short once its first has ended.
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { HeldByCaller } from '../runtime/reentrancy.ts';
import type { ClaimRequest } from './lock-request.ts';

/** How many calls within each other may begin after the first lock on a claim has ended. */
const lateMax = 3;

/** The lock `id`, which uses `claim`. */
type OnClaim = Readonly<Record<'claim' | 'id', ClaimId>>;

export class SharedClaims {
  /** The ids of the locks on a claim, each with the number of late calls that led to it. */
  readonly #locksOn = new Map<ClaimId, Map<ClaimId, number>>();

  /** The ids of the locks that have used this claim, and are not released. */
  locksOn(claim: ClaimId): readonly ClaimId[] {
    return [...(this.#locksOn.get(claim)?.keys() ?? [claim])];
  }

  /** Adds the lock `id` to the claim of `outer`. @returns `false` if the chain is too long */
  join(outer: OnClaim, id: ClaimId): boolean {
    const { claim } = outer;
    const locks = this.#locksOn.get(claim) ?? new Map([[claim, 0]]);
    const late = locks.has(claim) ? 0 : (locks.get(outer.id) ?? 0) + 1;
    if (late > lateMax) return false;
    this.#locksOn.set(claim, locks.set(id, late));
    return true;
  }

  /** @returns whether no other lock uses the claim */
  leave({ claim, id }: OnClaim): boolean {
    const locks = this.#locksOn.get(claim);
    if (locks === undefined) return true;
    locks.delete(id);
    return locks.size === 0 && this.#locksOn.delete(claim);
  }

  clear(): void {
    this.#locksOn.clear();
  }
}

/** Whether the request is for shared locks only, and `lock` has all of them in that mode. */
export function covers(lock: HeldByCaller, { isAny, resources }: ClaimRequest): boolean {
  if (isAny) return false;
  return resources.every(({ name, mode }) => {
    return mode === 'shared' && lock.resources.some((it) => it.name === name && it.mode === mode);
  });
}
