/**
 * A transport that tracks its open connections, so that a closing peer can await or destroy them.
 */

import type {
  Connection,
  ConnectionHandlers,
  Listener,
  OnRefused,
  Transport,
} from '../runtime/transport.ts';

export class TrackedTransport implements Transport {
  readonly #inner: Transport;
  readonly #open = new Set<Connection>();
  readonly #onIdle: (() => void)[] = [];

  constructor(inner: Transport) {
    this.#inner = inner;
  }

  listen(onConnection: (connection: Connection) => void, onRefused?: OnRefused): Promise<Listener> {
    return this.#inner.listen((connection) => onConnection(this.#track(connection)), onRefused);
  }

  dial(url: string): Connection {
    return this.#track(this.#inner.dial(url));
  }

  get isIdle(): boolean {
    return this.#open.size === 0;
  }

  /** Resolves once no connection is open. */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      if (this.isIdle) resolve();
      else this.#onIdle.push(resolve);
    });
  }

  /** Leaves an accepted connection to its new owner, which outlives this transport. */
  release(connection: Connection): Connection {
    this.#forget(connection);
    return connection;
  }

  destroyAll(reason: string): void {
    for (const connection of this.#open) connection.destroy(reason);
  }

  #track(inner: Connection): Connection {
    const connection: Connection = new TrackedConnection(inner, () => this.#forget(connection));
    this.#open.add(connection);
    return connection;
  }

  #forget(connection: Connection): void {
    this.#open.delete(connection);
    if (this.#open.size > 0) return;
    for (const resolve of this.#onIdle.splice(0)) resolve();
  }
}

class TrackedConnection implements Connection {
  readonly remote: string;
  readonly isExposed: boolean;
  readonly isTls: boolean;
  readonly #inner: Connection;
  readonly #onGone: () => void;

  constructor(inner: Connection, onGone: () => void) {
    this.remote = inner.remote;
    this.isExposed = inner.isExposed;
    this.isTls = inner.isTls;
    this.#inner = inner;
    this.#onGone = onGone;
    this.attach({ onClose() {}, onMessage() {}, onOpen() {} });
  }

  get backlog(): number {
    return this.#inner.backlog;
  }

  attach(handlers: ConnectionHandlers): void {
    this.#inner.attach({
      ...handlers,
      onClose: (...end) => {
        this.#onGone();
        handlers.onClose(...end);
      },
    });
  }

  send(bytes: Uint8Array): void {
    this.#inner.send(bytes);
  }

  close(reason: string): void {
    this.#inner.close(reason);
  }

  destroy(reason: string): void {
    this.#inner.destroy(reason);
  }
}
