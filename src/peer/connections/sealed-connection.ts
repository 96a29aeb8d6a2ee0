/** Adds link encryption to a connection, and closes it if a message fails to decrypt. */

import type { Seal } from '../handshake/seal.ts';
import type { Connection, ConnectionHandlers } from '../runtime/transport.ts';

const broken =
  'An encrypted message was modified, replayed or dropped. Check proxies and the network';

export function withSeal(connection: Connection, seal: Seal | null): Connection {
  return seal === null ? connection : new SealedConnection(connection, seal);
}

class SealedConnection implements Connection {
  readonly remote: string;
  readonly isExposed = false;
  readonly isTls: boolean;
  readonly #inner: Connection;
  readonly #seal: Seal;
  #isBroken = false;

  constructor(inner: Connection, seal: Seal) {
    this.remote = inner.remote;
    this.isTls = inner.isTls;
    this.#inner = inner;
    this.#seal = seal;
  }

  get backlog(): number {
    return this.#inner.backlog;
  }

  attach(handlers: ConnectionHandlers): void {
    this.#inner.attach({
      ...handlers,
      onMessage: (bytes) => {
        const opened = this.#isBroken ? undefined : this.#seal.open(bytes);
        if (opened !== undefined) return handlers.onMessage(opened);
        this.#isBroken = true;
        this.#inner.destroy(broken);
      },
      onClose: (reason, misused, cause) => {
        handlers.onClose(reason, misused || this.#isBroken, cause);
      },
    });
  }

  send(bytes: Uint8Array): void {
    this.#inner.send(this.#seal.seal(bytes));
  }

  close(reason: string): void {
    this.#inner.close(reason);
  }

  destroy(reason: string): void {
    this.#inner.destroy(reason);
  }
}
