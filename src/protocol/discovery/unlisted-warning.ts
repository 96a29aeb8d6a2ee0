/** Remembers that a peer must warn, once, about giving up its vote as unlisted (rule 13.22). */

import type { DiscoveryOutput } from './own-state.ts';

export class UnlistedWarning {
  #wasUnlistedVoter = false;
  /** Whether this peer has begun to give up its vote, but has not warned about that yet. */
  #isPending = false;

  /** @returns whether this peer has just become an unlisted voter */
  review(isUnlisted: boolean, isVoter: boolean): boolean {
    const isUnlistedVoter = isUnlisted && isVoter;
    const isNew = isUnlistedVoter && !this.#wasUnlistedVoter;
    this.#wasUnlistedVoter = isUnlistedVoter;
    this.#isPending = isUnlisted && (this.#isPending || isNew);
    return isNew;
  }

  /** Returns the pending warning, if there is one. */
  take(): readonly DiscoveryOutput[] {
    if (!this.#isPending) return [];
    this.#isPending = false;
    return [{ type: 'unlisted' }];
  }
}
