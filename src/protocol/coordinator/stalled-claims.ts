/**
 * The claims that stay parked until this peer reaches a quorum again (rule 13.15). Their rounds
 * would get a minority of votes, and keep a free lock from the peers that have a quorum.
 */

import type { ClaimId } from '../model/ids.ts';
import type { Acquire } from '../model/input.ts';

export class StalledClaims {
  /** A claim that has failed is here before the peer makes it again. */
  readonly byId: Map<ClaimId, Acquire> = new Map();
  readonly #countByName = new Map<string, number>();

  /** Whether a claim is stalled, or would pass a stalled claim. Only a stealing claim may. */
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

  /** An older claim may have stalled after a younger one, so only the ids tell their order. */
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
