/**
 * Measures lock handoffs: the time from a release until the grant of a claim that was already
 * waiting. A voter sees both events, so the measurement needs only its own clock.
 */

import { Table } from '../../protocol/collections/table.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type { Message, Resource } from '../../protocol/model/message.ts';

export interface TimedClaim {
  readonly resources: readonly Resource[];
  readonly askedAt: number;
}

/** The latest grant of a lock name. */
interface LatestGrant {
  readonly token: number;
  releasedAt: number | null;
}

/** Maximum number of tracked names, and of tracked rounds per peer. Beyond it, samples are lost. */
const entriesMax = 10_000;

export class HandoffTimer {
  readonly #observe: (ms: number) => void;
  /** Latest grant of each name, ordered from oldest to newest. */
  readonly #latestGrants = new Table<string, LatestGrant>();
  readonly #rounds = new Map<PeerId, Map<number, TimedClaim>>();

  constructor(observe: (ms: number) => void) {
    this.#observe = observe;
  }

  /** Tracks other peers' claims by inspecting the core's inputs. */
  onInput(input: Input, now: number): void {
    if (input.type === 'link-up' || input.type === 'link-down') this.forget(input.peer);
    if (input.type !== 'frame') return;
    const rounds = this.#rounds.get(input.peer) ?? new Map();
    this.#rounds.set(input.peer, rounds);
    for (const message of input.frame.messages) this.#onMessage(rounds, message, now);
  }

  forget(peer: PeerId): void {
    this.#rounds.delete(peer);
  }

  onGrant({ askedAt, resources }: TimedClaim, token: number, now: number): void {
    let freeAt = -Infinity;
    for (const { name } of resources) {
      const previous = this.#latestGrants.get(name);
      // Ignore a stale grant. Messages from different peers can arrive out of order.
      if (previous !== undefined && previous.token >= token) continue;
      freeAt = Math.max(freeAt, previous?.releasedAt ?? -Infinity);
      this.#latestGrants.delete(name);
      this.#latestGrants.set(name, { token, releasedAt: null });
    }
    this.#latestGrants.keepNewest(entriesMax);
    if (askedAt < freeAt) this.#observe(now - freeAt);
  }

  onRelease({ resources }: TimedClaim, token: number, now: number): void {
    for (const { name } of resources) {
      const latest = this.#latestGrants.get(name);
      // A shared lock becomes free at its last release, even if that holder's token is lower than
      // the latest grant's token.
      if (latest && (token >= latest.token || latest.releasedAt !== null)) latest.releasedAt = now;
    }
  }

  #onMessage(rounds: Map<number, TimedClaim>, message: Message, now: number): void {
    if (!('round' in message)) return;
    const claim = rounds.get(message.round);
    if (claim === undefined) {
      if (message.type !== 'prepare') return;
      if (rounds.size >= entriesMax) rounds.clear();
      const asked = { resources: message.resources, askedAt: now };
      rounds.set(message.round, asked);
      if (message.committed) this.onGrant(asked, message.token, now);
      return;
    }
    const commits = message.type === 'commit' || (message.type === 'prepare' && message.committed);
    if (commits) this.onGrant(claim, message.token, now);
    if (message.type === 'release') this.onRelease(claim, message.token, now);
    if (message.type === 'release' || message.type === 'abort') rounds.delete(message.round);
  }
}
