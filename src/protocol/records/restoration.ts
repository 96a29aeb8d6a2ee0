/**
 * A voter that has just started may have forgotten records. It copies them from other peers, and
 * answers no read or write until then (rules 14.5, 14.7).
 *
 *     recovery ends ─▶ FETCH ──enough complete copies──────────────────────────▶ complete
 *                        └──all have answered, or are missing ─▶ FETCH again ─▶ complete
 */

import type { Groups } from '../model/groups.ts';
import type { PeerId } from '../model/ids.ts';
import type { RecordParts } from './record-table.ts';

/** `partial`: the peer has sent what it has, and is not complete itself. */
export type CopyState = 'asked' | 'partial' | 'complete';

export interface RestorationSnapshot {
  readonly copies: readonly (readonly [PeerId, CopyState])[];
  readonly survivors: readonly PeerId[];
  readonly isSecondRound: boolean;
  readonly waitsForMs: number;
  readonly ageMs: number;
}

export class Restoration {
  readonly #parts: RecordParts;
  /** The peers that may bring records of an earlier mesh to its founder. */
  #survivors: readonly PeerId[] = [];
  #copies = new Map<PeerId, CopyState>();
  #isSecondRound = false;
  /** Until when this voter waits for an unlinked peer. Recovery has waited for it already. */
  #waitsUntil = -Infinity;
  #startedAt: number;

  constructor(parts: RecordParts) {
    this.#parts = parts;
    this.#startedAt = parts.context.at.now;
    this.expect(parts.context.options.discovery?.survivors ?? []);
  }

  expect(survivors: readonly PeerId[]): void {
    this.#survivors = survivors;
    if (survivors.length > 0) this.wait();
  }

  onSurvivorEnded(peer: PeerId): void {
    this.#survivors = this.#survivors.filter((survivor) => survivor !== peer);
  }

  get dueAt(): number {
    return this.#waitsUntil > this.#parts.context.at.now ? this.#waitsUntil : Infinity;
  }

  onCopy(peer: PeerId, state: CopyState): void {
    if (this.#copies.has(peer)) this.#copies.set(peer, state);
  }

  onUnlinked(peer: PeerId): void {
    if (this.#copies.get(peer) === 'complete') return;
    this.#copies.delete(peer);
    if (!this.#parts.context.voters.has(peer) && !this.#survivors.includes(peer)) return;
    this.#isSecondRound = false;
    this.wait();
  }

  /** Asks for copies. @returns `null` while it waits, and then the peers that it did without */
  review(): readonly PeerId[] | null {
    const { context, roles } = this.#parts;
    if (!roles.isVoter) return [];
    if (roles.recovery !== null) return null;
    if (this.#isCovered(context.voters.inForce) && this.#isCovered(context.voters.target))
      return [];
    const sources = this.#sources();
    for (const peer of sources) if (!this.#copies.has(peer)) this.#ask(peer);
    if (sources.some((peer) => this.#copies.get(peer) === 'asked')) return null;
    const missing = sources.filter((peer) => !this.#copies.has(peer));
    if (missing.length > 0 && context.at.now < this.#waitsUntil) return null;
    const partial = sources.filter((peer) => this.#copies.get(peer) === 'partial');
    if (partial.length === 0 || this.#isSecondRound) return missing;
    // Only two partial copies from each show that these voters were incomplete at one time.
    this.#isSecondRound = true;
    for (const peer of partial) this.#ask(peer);
    return null;
  }

  /** The voters that have restarted together, if a write may have reached only them (14.13). */
  failedQuorum(): PeerId[] {
    const { context, table } = this.#parts;
    const { inForce } = context.voters;
    const hasFailed = (voter: PeerId): boolean =>
      voter === context.options.id || this.#copies.get(voter) === 'partial';
    const failed = inForce.voters.filter(hasFailed);
    if (failed.length < 2 || inForce.meetsEachQuorum((voter) => !hasFailed(voter))) return [];
    // In a cold start, the first voters are complete at once, and all records are new.
    const isRestart =
      failed.length === inForce.voters.length || table.hasRecordBefore(this.#startedAt);
    return isRestart ? failed : [];
  }

  /** Whether each quorum has a voter whose complete copy has arrived. */
  #isCovered(groups: Groups | null): boolean {
    return groups?.meetsEachQuorum((voter) => this.#copies.get(voter) === 'complete') ?? true;
  }

  /** If one voter decides, no other voter needs to have its records. So all peers are asked. */
  #sources(): PeerId[] {
    const { context, oldPeers } = this.#parts;
    const others = context.voters.decidesAlone ? this.#parts.links.recordTakers() : [];
    // A founder has forgotten no write, so it must not wait for a later voter that has ended.
    const voters = context.options.discovery?.gathers ? [] : context.voters.all;
    const all = new Set([...voters, ...this.#survivors, ...others]);
    return [...all].filter((peer) => peer !== context.options.id && !oldPeers.has(peer)).sort();
  }

  #ask(peer: PeerId): void {
    if (!this.#parts.links.takesRecords(peer)) return;
    this.#copies.set(peer, 'asked');
    this.#parts.context.post(peer, { type: 'fetch' });
  }

  /** Gives each unlinked peer a lease from now. */
  wait(): void {
    const { at, options } = this.#parts.context;
    this.#waitsUntil = at.now + options.leaseMs;
  }

  snapshot(now: number): RestorationSnapshot {
    const waitsForMs = Math.max(0, this.#waitsUntil - now);
    return {
      copies: [...this.#copies].sort(),
      survivors: this.#survivors,
      isSecondRound: this.#isSecondRound,
      waitsForMs,
      ageMs: now - this.#startedAt,
    };
  }

  restore({ ageMs, copies, isSecondRound, survivors, waitsForMs }: RestorationSnapshot): void {
    this.#survivors = survivors;
    this.#startedAt = this.#parts.context.at.now - ageMs;
    this.#copies = new Map(copies);
    this.#isSecondRound = isSecondRound;
    this.#waitsUntil = waitsForMs > 0 ? this.#parts.context.at.now + waitsForMs : -Infinity;
  }
}
