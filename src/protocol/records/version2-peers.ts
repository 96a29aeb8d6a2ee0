/**
 * Tracks version 2 peers. They store no records, and use a lock to mark that a job's occurrence has
 * run (rule 14.10).
 */

import type { NodeContext } from '../coordinator/node-context.ts';
import type { Link } from '../links/link.ts';
import type { PeerId } from '../model/ids.ts';

/** How much longer each version 2 peer may hold locks, or Infinity if it may still be running. */
export type OldPeersSnapshot = readonly (readonly [PeerId, inMs: number])[];

export class Version2Peers {
  readonly #context: NodeContext;
  readonly #until = new Map<PeerId, number>();

  constructor(context: NodeContext) {
    this.#context = context;
  }

  /** Whether any version 2 peer is running or may still hold a lock. */
  get mayHoldLocks(): boolean {
    for (const until of this.#until.values()) if (until > this.#context.at.now) return true;
    return false;
  }

  has(peer: PeerId): boolean {
    return this.#until.get(peer) === Infinity;
  }

  onHello({ peer, isVersion2 }: Link): void {
    if (isVersion2) this.#until.set(peer, Infinity);
    else this.#startExpiry(peer);
  }

  /**
   * Schedules an unlinked member to be forgotten after one lease, because it may never return. A
   * voter counts as version 2 until it relinks with a later version.
   */
  onUnlinked(peer: PeerId): void {
    if (!this.#context.voters.has(peer)) this.#startExpiry(peer);
  }

  #startExpiry(peer: PeerId): void {
    if (!this.has(peer)) return;
    this.expire();
    this.#until.set(peer, this.#context.at.now + this.#context.options.leaseMs);
  }

  expire(): void {
    for (const [peer, until] of this.#until)
      if (until <= this.#context.at.now) this.#until.delete(peer);
  }

  snapshot(now: number): OldPeersSnapshot {
    const running = [...this.#until].filter(([, until]) => until > now);
    return running.map(([peer, until]) => [peer, until - now] as const).sort();
  }

  restore(snapshot: OldPeersSnapshot): void {
    for (const [peer, inMs] of snapshot) this.#until.set(peer, this.#context.at.now + inMs);
  }
}
