/**
 * Follows the dials of each simulated network. It wraps the prototype, because the first processes
 * get their transports before a test can reach the network.
 */

import assert from 'node:assert/strict';
import { End } from '../../src/sim/world/connection.ts';
import { Network } from '../../src/sim/world/network.ts';
import type { Actor } from '../../src/sim/world/schedule.ts';

export class Dials {
  /** Whether new connections act as TLS sockets. On plain sockets, peers send early frames. */
  isTls = true;
  /** The dialing end of each connection, with the other end once it has reached a listener. */
  readonly #acceptors = new Map<End, End | null>();

  /** The number of open connections. */
  get openCount(): number {
    // The end of a dead process may keep its last state.
    const open = [...this.#acceptors].filter(([dialer, acceptor]) => {
      return dialer.isOpen && !(dialer.isGone && acceptor?.isGone);
    });
    return open.length;
  }

  /** Returns how many of a process's dials have neither reached a listener nor closed. */
  pendingCountOf(process: Actor): number {
    const pending = [...this.#acceptors].filter(([dialer, acceptor]) => {
      return dialer.actor === process && acceptor === null && !dialer.isGone;
    });
    return pending.length;
  }

  add(dialer: End): void {
    const { isTls } = this;
    Object.assign(dialer, { isTls });
    this.#acceptors.set(dialer, null);
    dialer.pairWith = (acceptor) => {
      Object.assign(acceptor, { isTls });
      this.#acceptors.set(dialer, acceptor);
      End.prototype.pairWith.call(dialer, acceptor);
    };
  }
}

const dialsOfNetwork = new WeakMap<Network, Dials>();

export function dialsOf(network: Network): Dials {
  return dialsOfNetwork.getOrInsertComputed(network, () => new Dials());
}

const { transport } = Network.prototype;
Network.prototype.transport = function (...args) {
  const inner = transport.apply(this, args);
  const dial = (url: string): End => {
    const dialer = inner.dial(url);
    assert(dialer instanceof End);
    dialsOf(this).add(dialer);
    return dialer;
  };
  return { ...inner, dial };
};
