/**
 * The events of a peer. They are queued until the application can listen.
 */

import type { PeerEvents, PeerListener } from '../api/events.ts';
import { Listeners } from './listeners.ts';

type Name = keyof PeerEvents;

type All = { readonly [N in Name]: Listeners<PeerEvents[N]> };

export class Emitter {
  readonly #listeners: All;
  /** The queued events; `null` after `open`. */
  #early: (() => void)[] | null = [];

  constructor(onFault: (name: Name, error: unknown) => void) {
    const of = <N extends Name>(name: N): Listeners<PeerEvents[N]> => {
      return new Listeners(name, (error) => onFault(name, error));
    };
    this.#listeners = {
      close: of('close'),
      configuration: of('configuration'),
      lost: of('lost'),
      ready: of('ready'),
      unready: of('unready'),
      voter: of('voter'),
      warning: of('warning'),
    };
  }

  add<N extends Name>(name: N, listener: PeerListener<N>, once = false): void {
    if (!Object.hasOwn(this.#listeners, name)) {
      throw new TypeError(`Cannot listen: there is no event ${JSON.stringify(name)}`);
    }
    this.#listeners[name].add(listener, once);
  }

  remove<N extends Name>(name: N, listener: PeerListener<N>): void {
    if (Object.hasOwn(this.#listeners, name)) this.#listeners[name].remove(listener);
  }

  emit<N extends Name>(name: N, ...args: PeerEvents[N]): void {
    if (this.#early === null) this.#listeners[name].call(...args);
    else this.#early.push(() => this.#listeners[name].call(...args));
  }

  /** Keeps listeners from running while `act` runs. Its events follow at once. */
  defer(act: () => void): void {
    if (this.#early !== null) return act();
    this.#early = [];
    try {
      act();
    } finally {
      this.open();
    }
  }

  /** Emits the queued events. Later events are emitted at once. */
  open(): void {
    const early = this.#early ?? [];
    this.#early = null;
    for (const tell of early) tell();
  }
}
