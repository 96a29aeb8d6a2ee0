/** The addresses that a peer knows, with the latest result of each (rule 13.3). */

import type { Report, Result } from './report.ts';

/** How long the word of another peer counts. Peers repeat it every second. */
export const freshMs = 3_000;

/** Before every time of a peer. Unlike `-Infinity`, it can be subtracted from itself. */
export const longAgo: number = Number.MIN_SAFE_INTEGER;

export interface Question {
  readonly serial: number;
  readonly wasListed: boolean;
}

export interface Contact {
  readonly address: string;
  /** When an answer of discovery last had it; Infinity while this peer's latest answer has it. */
  listedAt: number;
  heardAt: number;
  /** Its latest question or answer; `null` after a question without an answer. */
  report: Report | null;
  askedAt: number;
  /** The question that is under way. */
  question: Question | null;
  result: (Result & { readonly serial: number; readonly since: number }) | null;
}

export class Contacts {
  /** This peer's latest answer from discovery. */
  list: readonly string[] = [];
  #extra: ReadonlySet<string> = new Set();
  readonly #byAddress = new Map<string, Contact>();

  get all(): readonly Contact[] {
    return [...this.#byAddress.values()];
  }

  /** Adds the address, unless it is known. */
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

  /** @param first where the questions begin. Each peer has its own, so no address gets them all. */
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

  /** Another peer's list may have an extra address of this peer. It then counts as listed. */
  isExtra(contact: Contact, now: number): boolean {
    return this.#extra.has(contact.address) && !isListed(contact, now);
  }

  /** Lets an extra address count as listed, for as long as the word of another peer would. */
  listExtra({ address }: Contact, now: number): void {
    if (this.#extra.has(address)) this.addList([address], now);
  }

  /** Adds the answer that another peer got from discovery. */
  addList(list: readonly string[], now: number): void {
    for (const contact of list.map((address) => this.ensure(address))) {
      contact.listedAt = Math.max(contact.listedAt, now);
    }
  }

  /** @returns those of other peers that have left the list, and were not asked since */
  forgetOld(now: number, own: readonly string[]): readonly Contact[] {
    const missed: Contact[] = [];
    for (const contact of this.#byAddress.values()) {
      if (isListed(contact, now) || isHeard(contact, now) || contact.question !== null) continue;
      if (this.#extra.has(contact.address)) continue;
      this.#byAddress.delete(contact.address);
      if (!own.includes(contact.address) && isUnasked(contact)) missed.push(contact);
    }
    return missed;
  }

  /** Keeps only the questions that are under way. */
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

/** Whether it was listed after its last question. Only the next shows if its peer has ended. */
export function isUnasked({ askedAt, listedAt }: Contact): boolean {
  return askedAt < listedAt;
}

/** Ends its listing at once, also for the question that is under way. */
export function unlist(contact: Contact): void {
  contact.listedAt = longAgo;
  contact.question &&= { ...contact.question, wasListed: false };
}

export function isHeard({ heardAt }: Contact, now: number): boolean {
  return now - heardAt <= freshMs;
}
