/** Tracks the addresses that a peer knows, and the latest query result for each (rule 13.3). */

import type { Report, Result } from './report.ts';

/** How long a discovery report or shared list stays valid. Peers resend them every second. */
export const freshMs = 3_000;

/** A time earlier than any clock reading. Unlike `-Infinity`, it can be subtracted from itself. */
export const longAgo: number = Number.MIN_SAFE_INTEGER;

export interface Query {
  readonly serial: number;
  readonly wasListed: boolean;
}

export interface Contact {
  readonly address: string;
  /** Time at which the address was last listed, or `Infinity` while in this peer's latest list. */
  listedAt: number;
  heardAt: number;
  /** The latest discovery report from this address, or `null` after a query got no response. */
  report: Report | null;
  askedAt: number;
  /** The query in flight. */
  question: Query | null;
  result: (Result & { readonly serial: number; readonly since: number }) | null;
}

export class Contacts {
  /** The result of this peer's latest lookup. */
  list: readonly string[] = [];
  #extra: ReadonlySet<string> = new Set();
  readonly #byAddress = new Map<string, Contact>();

  get all(): readonly Contact[] {
    return [...this.#byAddress.values()];
  }

  /** Returns the contact for an address, creating it if necessary. */
  ensure(address: string): Contact {
    const known = this.#byAddress.get(address);
    if (known !== undefined) return known;
    const contact: Contact = {
      address,
      listedAt: longAgo,
      heardAt: longAgo,
      report: null,
      askedAt: longAgo,
      question: null,
      result: null,
    };
    this.#byAddress.set(address, contact);
    return contact;
  }

  lists(address: string, now: number): boolean {
    const contact = this.#byAddress.get(address);
    return contact !== undefined && isListed(contact, now);
  }

  /**
   * Stores the result of a lookup.
   *
   * @param first the index at which queries start. It varies by peer, so that the peers do not all
   *   query the same address first.
   */
  setList(list: readonly string[], first: number, now: number): void {
    if (list.length === this.list.length && list.every((it, at) => it === this.list[at])) return;
    for (const address of this.list) this.ensure(address).listedAt = now;
    this.list = list;
    const at = first % Math.max(1, list.length);
    for (const address of [...list.slice(at), ...list.slice(0, at)]) {
      this.ensure(address).listedAt = Infinity;
    }
  }

  setExtra(addresses: readonly string[]): void {
    this.#extra = new Set(addresses);
    for (const address of addresses) this.ensure(address);
  }

  /**
   * Returns whether the address is extra (rule 13.3). While another peer lists the address, it
   * counts as listed instead.
   */
  isExtra(contact: Contact, now: number): boolean {
    return this.#extra.has(contact.address) && !isListed(contact, now);
  }

  /** Makes an extra address count as listed for `freshMs`. */
  listExtra({ address }: Contact, now: number): void {
    if (this.#extra.has(address)) this.addList([address], now);
  }

  /** Adds the result of another peer's lookup. */
  addList(list: readonly string[], now: number): void {
    for (const contact of list.map((address) => this.ensure(address))) {
      contact.listedAt = Math.max(contact.listedAt, now);
    }
  }

  /**
   * Removes the contacts that are no longer listed, extra or in use.
   *
   * @returns the removed contacts that were not queried after they were last listed, except those
   *   with an address in `own`
   */
  forgetOld(now: number, own: readonly string[]): readonly Contact[] {
    const missed: Contact[] = [];
    for (const contact of this.#byAddress.values()) {
      if (isListed(contact, now) || isHeard(contact, now) || contact.question !== null) continue;
      if (this.#extra.has(contact.address)) continue;
      this.#byAddress.delete(contact.address);
      if (!own.includes(contact.address) && isListedSinceQuery(contact)) missed.push(contact);
    }
    return missed;
  }

  /** Forgets everything except the queries in flight. */
  clear(): void {
    this.list = [];
    this.#extra = new Set();
    for (const { address, question, askedAt } of this.all) {
      this.#byAddress.delete(address);
      if (question !== null) Object.assign(this.ensure(address), { question, askedAt });
    }
  }
}

export function isListed({ listedAt }: Contact, now: number): boolean {
  return now - listedAt <= freshMs;
}

export function isInLatestList({ listedAt }: Contact): boolean {
  return listedAt === Infinity;
}

/**
 * Returns whether the address was still listed after its last query. If so, only another query can
 * show whether its peer has exited.
 */
export function isListedSinceQuery({ askedAt, listedAt }: Contact): boolean {
  return askedAt < listedAt;
}

/** Marks the address as unlisted immediately, including for the query in flight. */
export function unlist(contact: Contact): void {
  contact.listedAt = longAgo;
  contact.question &&= { ...contact.question, wasListed: false };
}

export function isHeard({ heardAt }: Contact, now: number): boolean {
  return now - heardAt <= freshMs;
}

export function freshReports(contacts: readonly Contact[], now: number): readonly Report[] {
  return contacts.flatMap((it) => (it.report && isHeard(it, now) ? it.report : []));
}
