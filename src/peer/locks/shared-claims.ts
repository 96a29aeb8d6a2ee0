/**
 * Lets a nested call for a shared lock reuse the claim of the enclosing shared lock. Otherwise, the
 * call would queue behind a writer that is itself waiting for the call's caller. The claim is
 * released with the last of its locks.
 *
 * The caller is only inferred from the async context, so jobs that each start the next job could
 * keep one claim forever. To let the writer proceed, the nesting depth is limited once the claim's
 * first lock has been released.
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { HeldByCaller } from '../runtime/reentrancy.ts';
import type { ClaimRequest } from './lock-request.ts';

/** Maximum nesting depth of late calls: those made after the claim's first lock was released. */
const lateMax = 3;

/** The id of a lock, and the claim that it uses. */
type OnClaim = Readonly<Record<'claim' | 'id', ClaimId>>;

export class SharedClaims {
  /** For each claim, the ids of its locks, each with its nesting depth in late calls. */
  readonly #locksOn = new Map<ClaimId, Map<ClaimId, number>>();

  /** Returns the ids of the unreleased locks that use `claim`. */
  locksOn(claim: ClaimId): readonly ClaimId[] {
    return [...(this.#locksOn.get(claim)?.keys() ?? [claim])];
  }

  /** Adds the lock `id` to the claim of `outer`. Returns `false` if it is nested too deeply. */
  join(outer: OnClaim, id: ClaimId): boolean {
    const { claim } = outer;
    const locks = this.#locksOn.get(claim) ?? new Map([[claim, 0]]);
    const late = locks.has(claim) ? 0 : (locks.get(outer.id) ?? 0) + 1;
    if (late > lateMax) return false;
    this.#locksOn.set(claim, locks.set(id, late));
    return true;
  }

  /** Removes a lock from its claim. Returns whether it was the last lock on that claim. */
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

/** Returns whether all requested resources are shared, and `lock` has them all in shared mode. */
export function covers(lock: HeldByCaller, { isAny, resources }: ClaimRequest): boolean {
  if (isAny) return false;
  return resources.every(({ name, mode }) => {
    return mode === 'shared' && lock.resources.some((it) => it.name === name && it.mode === mode);
  });
}
