/**
 * Tracks stalled claims, which start no round until this peer reaches a quorum again (rule 13.15).
 * Their rounds would collect only a minority of the votes, and those votes would block a free lock
 * for peers that do have a quorum.
 */

import type { ClaimId } from '../model/ids.ts';
import type { Acquire } from '../model/input.ts';

export class StalledClaims {
  /** The stalled claims, including failed claims that the peer has not yet resubmitted. */
  readonly byId: Map<ClaimId, Acquire> = new Map();
  readonly #countByName = new Map<string, number>();

  /**
   * Returns whether the claim must stall, because it is already stalled or shares a name with a
   * stalled claim. A stealing claim never stalls.
   */
  blocks({ patience, resources }: Acquire): boolean {
    if (this.byId.size === 0 || patience === 'steal') return false;
    return resources.some(({ name }) => this.#countByName.has(name));
  }

  add(request: Acquire): void {
    this.delete(request.claim);
    this.byId.set(request.claim, request);
    this.#count(request, 1);
  }

  delete(id: ClaimId): void {
    const request = this.byId.size === 0 ? undefined : this.byId.get(id);
    if (request === undefined) return;
    this.byId.delete(id);
    this.#count(request, -1);
  }

  /**
   * Removes all claims and returns their IDs in call order, not the order in which they stalled.
   */
  takeAll(): ClaimId[] {
    const ids = [...this.byId.keys()].sort((one, other) => one - other);
    for (const id of ids) this.delete(id);
    return ids;
  }

  #count({ resources }: Acquire, change: 1 | -1): void {
    for (const { name } of resources) {
      const count = (this.#countByName.get(name) ?? 0) + change;
      if (count === 0) this.#countByName.delete(name);
      else this.#countByName.set(name, count);
    }
  }
}
