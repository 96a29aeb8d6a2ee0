/**
 * With fixed ids, a peer's options are its wish. This file knows the wishes of the linked peers,
 * and chooses the configuration that they ask for (rules 16.1, 16.3, 16.10).
 */

import type { NodeParts } from '../links/voter-roles.ts';
import { type Configuration, isSameOptions, votersMax } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';

/**
 * Why a wish is not proposed.
 *
 * - `no-common-voter`, `too-many-voters`: the change needs a step in between.
 * - `old-voters`, `new-voters`: at most half of those voters have the wish. `peers` do not.
 * - `absent`: the wished voters in `peers` are not linked, or are in recovery.
 * - `old-version`: `peers` speak version 2 of the wire.
 */
export interface Obstacle {
  readonly reason:
    | ('no-common-voter' | 'too-many-voters')
    | ('old-voters' | 'new-voters' | 'absent' | 'old-version');
  readonly peers: readonly PeerId[];
}

export class Wishes {
  readonly own: Configuration;
  /** Until when the mesh keeps its members, because an outsider was linked (rule 16.10). */
  staysOpenUntil: number;
  readonly #parts: NodeParts;

  constructor(parts: NodeParts, own: Configuration) {
    this.#parts = parts;
    this.own = own;
    this.staysOpenUntil = parts.context.at.now + parts.voter.leaseMs;
  }

  /** The wish of this peer, or of a linked peer. */
  of(peer: PeerId): Configuration | undefined {
    const { context, links } = this.#parts;
    return peer === context.options.id ? this.own : links.byPeer.get(peer)?.report?.fixed?.wish;
  }

  /** A peer outside its own voters must set `members`, so that option does not count (16.1). */
  has(peer: PeerId, wish: Configuration): boolean {
    const theirs = this.of(peer);
    if (theirs === undefined) return false;
    const { members } = theirs.voters.includes(peer) ? theirs : wish;
    return isSameOptions({ ...theirs, members }, wish);
  }

  /** The own wish. A peer outside its own voters takes `members` from a voter that agrees. */
  get shared(): Configuration {
    const { id } = this.#parts.context.options;
    if (this.wantsToVote(id)) return this.own;
    const ofVoters = this.own.voters.flatMap((voter) => this.of(voter) ?? []);
    return ofVoters.find((wish) => this.has(id, wish)) ?? this.own;
  }

  /** Whether a peer is a voter by its own options. */
  wantsToVote(peer: PeerId): boolean {
    return this.of(peer)?.voters.includes(peer) ?? false;
  }

  noteOutsiders(present: Configuration): void {
    const { at } = this.#parts.context;
    if (this.outsidersOf(present).length > 0) this.staysOpenUntil = at.now + present.leaseMs;
  }

  /** The configuration that should follow `present`; `null` if none can. */
  targetAfter(present: Configuration): Configuration | null {
    const { at } = this.#parts.context;
    const wishes = this.#linked()
      .filter((peer) => this.wantsToVote(peer))
      .flatMap((peer) => this.of(peer) ?? []);
    const base = [...wishes, present].find((wish) => {
      return (wish === present ? this.absenceIn(wish) : this.obstacleOf(wish, present)) === null;
    });
    if (base === undefined) return null;
    const staysOpen = present.members && at.now < this.staysOpenUntil;
    const isWelcome = (peer: PeerId): boolean =>
      present.members || present.voters.includes(peer) || this.wantsToVote(peer);
    // Added and removed voters must hold locks during a rollout, so they need `members` (16.10).
    const members = base.members || staysOpen || this.outsidersOf(base).some(isWelcome);
    const target = this.withAddresses({ ...base, members }, present);
    // A member with the old list must find a voter that has moved (rule 16.3).
    const hasMoved = members && target.addresses.join(' ') !== present.addresses.join(' ');
    return hasMoved || !isSameOptions(target, present) ? target : null;
  }

  /** Most old and most new voters must agree, or the mesh could change back and forth (16.3). */
  obstacleOf(wish: Configuration, present: Configuration): Obstacle | null {
    const { size } = new Set([...present.voters, ...wish.voters]);
    const areDisjoint = size === present.voters.length + wish.voters.length;
    if (areDisjoint) return { reason: 'no-common-voter', peers: [] };
    if (size > votersMax) return { reason: 'too-many-voters', peers: [] };
    const lackOf = (reason: Obstacle['reason'], { voters }: Configuration): Obstacle | null => {
      const peers = voters.filter((voter) => !this.has(voter, wish));
      return 2 * peers.length < voters.length ? null : { reason, peers };
    };
    return lackOf('old-voters', present) ?? lackOf('new-voters', wish) ?? this.absenceIn(wish);
  }

  absenceIn({ voters }: Configuration): Obstacle | null {
    const { context, links } = this.#parts;
    const old = links.oldPeers();
    if (old.length > 0) return { reason: 'old-version', peers: old };
    const peers = voters.filter((voter) => {
      if (voter === context.options.id) return false;
      const fixed = links.byPeer.get(voter)?.report?.fixed;
      return fixed === undefined || fixed.isRecovering;
    });
    return peers.length === 0 ? null : { reason: 'absent', peers };
  }

  /** This peer and the linked peers, unless they are among these voters. */
  outsidersOf({ voters }: Configuration): PeerId[] {
    return this.#linked().filter((peer) => !voters.includes(peer));
  }

  /** Takes the address that each voter gives for itself, so that all proposers agree. */
  withAddresses(options: Configuration, present: Configuration): Configuration {
    const addresses = options.voters.map((voter) => {
      const sources = [this.of(voter), present, this.own];
      return sources.map((it) => it?.addresses[it.voters.indexOf(voter)]).find(Boolean) ?? '';
    });
    return { ...options, addresses };
  }

  #linked(): PeerId[] {
    const { context, links } = this.#parts;
    const all = [context.options.id, ...links.byPeer.keys()];
    return all.filter((peer) => this.of(peer) !== undefined);
  }
}
