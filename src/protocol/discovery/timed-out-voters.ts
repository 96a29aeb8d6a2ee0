/**
 * Remembers the voters whose links have timed out. An exit closes a peer's links, so a refusal at
 * such an address follows a firewall rule, a reboot or a hang (rule 13.8).
 */

import type { PeerId } from '../model/ids.ts';
import type { OwnState } from './own-state.ts';
import { type Result, votersIn } from './report.ts';

/** The `cause` of a refusal that counts as unresponsive. */
export const refusedAfterTimeout = 'refused-after-timeout';

export class TimedOutVoters {
  readonly #byAddress = new Map<string, PeerId>();
  #reset: OwnState['reset'];

  get byAddress(): ReadonlyMap<string, PeerId> {
    return this.#byAddress;
  }

  /**
   * Adds the new timeouts, and forgets the peers that are linked again or have no vote. A peer
   * without a mesh forgets no voter, because the old mesh may still be running.
   */
  review({ linkedIds, mesh, reset, timedOut }: OwnState): void {
    this.#reset = reset;
    for (const [peer, address] of timedOut ?? []) this.#byAddress.set(address, peer);
    for (const [address, peer] of this.#byAddress) {
      const hasNoVote = mesh !== null && !votersIn(mesh.state).includes(peer);
      if (hasNoVote || linkedIds.has(peer)) this.#byAddress.delete(address);
    }
  }

  /** @param stopped must come from a new pod list, because a member's last one can be days old */
  onStopped(stopped: readonly string[]): void {
    for (const address of stopped) this.#byAddress.delete(address);
  }

  /**
   * Returns the result that counts for the address. A response ends the doubt.
   *
   * @param restarted the addresses whose new containers cannot have a vote yet
   */
  interpret(address: string, result: Result, restarted: readonly string[]): Result {
    if (result.kind === 'answers') this.#byAddress.delete(address);
    const peer = this.#byAddress.get(address);
    if (result.kind !== 'refuses' || peer === undefined) return result;
    // An accepted connection is not enough, because a firewall may hide a paused voter.
    if (this.#reset?.has(peer)) return result;
    // A second timed-out voter may have passed on its vote before it was unlisted.
    if (restarted.includes(address) && this.#byAddress.size === 1) return result;
    const detail = "the voter's link timed out, and its address now refuses connections";
    return { kind: 'silent', detail, cause: refusedAfterTimeout };
  }
}
