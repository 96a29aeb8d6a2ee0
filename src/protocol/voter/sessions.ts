/**
 * The sessions that a voter keeps: one lease for all that one incarnation of a coordinator asks of
 * it (rules 6.1, 6.3, 6.8), and the entries that hang on each. Time here is the monotonic clock's.
 *
 *     link-up ──▶ open ──▶ renewed by every frame ──▶ one lease of silence: expired
 *                  ▲ └── its link is gone: it goes on, and a new link finds it again
 */

import { Table } from '../collections/table.ts';
import { assert } from '../model/assert.ts';
import {
  type Incarnation,
  later,
  type PeerId,
  type RoundNumber,
  type SessionNumber,
  sessionNumber,
  type TimeMs,
  timeMs,
} from '../model/ids.ts';
import type { Entry } from './entry.ts';

/** Names one start of a peer. */
export interface Sender {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
}

interface Session extends Sender {
  readonly number: SessionNumber;
  /** When it expires, unless a frame comes before; Infinity for the voter's own peer. */
  expiresAt: TimeMs;
  readonly entries: Table<RoundNumber, Entry>;
  /** The sorted numbers of its rounds, some of which may have ended; `null` until LIVE needs it. */
  numbers: readonly RoundNumber[] | null;
}

/** Plain data: moments are relative to the time of the snapshot. */
export interface SessionsSnapshot {
  readonly lastNumber: number;
  readonly sessions: readonly (Sender & {
    readonly number: SessionNumber;
    readonly expiresInMs: number;
  })[];
}

export class Sessions {
  readonly #leaseMs: number;
  /** One for each incarnation; an older one's only waits for its expiry (rule 4.9). */
  readonly #sessions = new Map<PeerId, Session[]>();
  /** The one found last: messages of one sender come one after the other. */
  #found: Session | undefined;
  #lastNumber = 0;

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs;
  }

  get count(): number {
    return this.#all().length;
  }

  /** Opens a session, or renews the one there is, so that it does not end while its link stands. */
  open({ peer, incarnation }: Sender, expiresAt: TimeMs): SessionNumber {
    const known = this.#find(peer, incarnation);
    if (known !== undefined) {
      known.expiresAt = expiresAt;
      return known.number;
    }
    this.#lastNumber += 1;
    const number = sessionNumber(this.#lastNumber);
    this.#add({ peer, incarnation, number, expiresAt, entries: new Table(), numbers: null });
    return number;
  }

  /** A frame has come: the lease starts again (rule 6.3). */
  renew({ peer, incarnation }: Sender, now: TimeMs): void {
    const session = this.#find(peer, incarnation);
    if (session !== undefined) session.expiresAt = later(now, this.#leaseMs);
  }

  /** The entries that hang on a session. */
  entriesOf(sender: Sender): Table<RoundNumber, Entry> {
    return this.#sessionOf(sender).entries;
  }

  add(entry: Entry): void {
    const session = this.#sessionOf(entry);
    session.entries.set(entry.round, entry);
    session.numbers = null;
  }

  /**
   * The entries with round numbers from `first` to `last`; they may be deleted meanwhile. A
   * coordinator speaks of all its rounds in many ranges: the numbers are sorted once for all.
   */
  *entriesBetween(sender: Sender, first: number, last: number): IterableIterator<Entry> {
    const session = this.#sessionOf(sender);
    session.numbers ??= [...session.entries.keys()].sort((one, other) => one - other);
    const { entries, numbers } = session;
    for (let at = countBelow(numbers, first); at < numbers.length; at += 1) {
      const number = numbers[at];
      if (number === undefined || number > last) return;
      const entry = entries.get(number);
      if (entry !== undefined) yield entry;
    }
  }

  entryOf({ peer, incarnation }: Sender, round: RoundNumber): Entry | undefined {
    return this.#find(peer, incarnation)?.entries.get(round);
  }

  /** All of them, in no particular order. */
  *entries(): IterableIterator<Entry> {
    for (const { entries } of this.#all()) yield* entries.values();
  }

  /** When the first of them expires; Infinity when none will. */
  firstExpiry(): TimeMs {
    let at = timeMs(Number.POSITIVE_INFINITY);
    for (const { expiresAt } of this.#all()) if (expiresAt < at) at = expiresAt;
    return at;
  }

  /** Takes out those that have expired by now, and returns whose they were, with their entries. */
  takeExpired(now: TimeMs): { readonly senders: readonly Sender[]; readonly entries: Entry[] } {
    const expired = this.#all().filter(({ expiresAt }) => expiresAt <= now);
    this.#found = undefined;
    for (const { peer } of expired) {
      const left = (this.#sessions.get(peer) ?? []).filter(({ expiresAt }) => expiresAt > now);
      if (left.length === 0) this.#sessions.delete(peer);
      else this.#sessions.set(peer, left);
    }
    return { senders: expired, entries: expired.flatMap(({ entries }) => [...entries.values()]) };
  }

  snapshot(now: TimeMs): SessionsSnapshot {
    const sessions = this.#all().map(({ peer, incarnation, number, expiresAt }) => {
      return { peer, incarnation, number, expiresInMs: expiresAt - now };
    });
    return { lastNumber: this.#lastNumber, sessions };
  }

  /** Takes the place of what there was; the entries are hung on again by the voter. */
  restore(snapshot: SessionsSnapshot, now: TimeMs): void {
    this.#sessions.clear();
    this.#found = undefined;
    for (const { peer, incarnation, number, expiresInMs } of snapshot.sessions) {
      const expiresAt = later(now, expiresInMs);
      this.#add({ peer, incarnation, number, expiresAt, entries: new Table(), numbers: null });
    }
    this.#lastNumber = snapshot.lastNumber;
  }

  #all(): Session[] {
    const all: Session[] = [];
    for (const sessions of this.#sessions.values()) all.push(...sessions);
    return all;
  }

  #sessionOf({ peer, incarnation }: Sender): Session {
    const session = this.#find(peer, incarnation);
    assert(session !== undefined, 'whoever is linked or keeps an entry has a session');
    return session;
  }

  #find(peer: PeerId, of: Incarnation): Session | undefined {
    const found = this.#found;
    if (found?.incarnation === of && found.peer === peer) return found;
    this.#found = this.#sessions.get(peer)?.find(({ incarnation }) => incarnation === of);
    return this.#found;
  }

  #add(session: Session): void {
    const others = this.#sessions.get(session.peer);
    if (others === undefined) this.#sessions.set(session.peer, [session]);
    else others.push(session);
  }
}

/** How many of the sorted numbers are smaller than `number`. */
function countBelow(sorted: readonly number[], number: number): number {
  let from = 0;
  let to = sorted.length;
  while (from < to) {
    const middle = (from + to) >>> 1;
    if ((sorted[middle] ?? number) < number) from = middle + 1;
    else to = middle;
  }
  return from;
}
