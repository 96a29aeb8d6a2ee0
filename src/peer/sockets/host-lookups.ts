/**
 * Queues the DNS lookups for voter addresses and discovery, across the whole process.
 *
 * Node runs at most two lookups concurrently. If no name server responds, a lookup takes many
 * seconds and cannot be canceled, so two slow lookups by lockmesh would block the application's.
 */

import type { LookupAddress } from 'node:dns';

type LookupCallback = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

/** The signature of `dns.lookup`. */
export type LookUp = (
  host: string,
  options: { readonly all: true },
  callback: LookupCallback,
) => void;

/** A lookup that finishes within this time counts as quick. */
const quickMs = 1_000;

export class HostLookups {
  readonly #lookUp: LookUp;
  readonly #now: () => number;
  /** Callbacks for each running or queued lookup, by host and in request order. */
  readonly #callbacks = new Map<string, LookupCallback[]>();
  readonly #running = new Set<string>();
  /** Hosts whose last lookup was quick. */
  readonly #quick = new Set<string>();

  constructor(lookUp: LookUp, now: () => number) {
    this.#lookUp = lookUp;
    this.#now = now;
  }

  /** Resolves a host name. Concurrent calls for the same host share one lookup. */
  find(host: string, callback: LookupCallback): void {
    const callbacks = this.#callbacks.get(host);
    if (callbacks !== undefined) {
      callbacks.push(callback);
      return;
    }
    this.#callbacks.set(host, [callback]);
    this.#startNext();
  }

  /** Starts a queued lookup. A second concurrent lookup is allowed only for a quick host. */
  #startNext(): void {
    const waiting = [...this.#callbacks.keys()].filter((host) => !this.#running.has(host));
    const quick = waiting.find((host) => this.#quick.has(host));
    const next = quick ?? (this.#running.size === 0 ? waiting[0] : undefined);
    if (next !== undefined && this.#running.size < 2) this.#start(next);
  }

  #start(host: string): void {
    const startedMs = this.#now();
    this.#running.add(host);
    this.#lookUp(host, { all: true }, (error, addresses) => {
      const callbacks = this.#callbacks.get(host) ?? [];
      this.#callbacks.delete(host);
      this.#running.delete(host);
      if (this.#now() - startedMs < quickMs) this.#quick.add(host);
      else this.#quick.delete(host);
      this.#startNext();
      for (const callback of callbacks) callback(error, addresses);
    });
  }
}
