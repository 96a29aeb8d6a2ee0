/**
 * Routes observer connections and messages to a lazily loaded service, so that they never reach the
 * core. See docs/internals/observers.md.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { Refusal } from '../handshake/handshake-messages.ts';
import type { Connection } from '../runtime/transport.ts';

/** The service that responds to observers. Its methods never throw. */
export interface ObserverService {
  onObserver(connection: Connection): void;
  /** `peer` is set if the connection is a link. */
  onMessage(connection: Connection, bytes: Uint8Array, peer?: PeerId): void;
  onClose(connection: Connection): void;
}

/** First byte of an observer message on a link. MessagePack never uses it, so no frame does. */
export const observerMark = 0xc1;

const observersMax = 16;

export const tooManyObservers: Refusal = {
  code: 'crowded',
  detail: `${observersMax} observers are already connected. Close one of them`,
  newest: null,
};

export class ObserverGate {
  readonly #load: () => Promise<ObserverService | undefined>;
  readonly #connections = new Set<Connection>();
  #service: Promise<ObserverService | undefined> | undefined;

  constructor(load: () => Promise<ObserverService | undefined>) {
    this.#load = load;
  }

  get hasRoom(): boolean {
    return this.#connections.size < observersMax;
  }

  accept(connection: Connection): void {
    this.#connections.add(connection);
    this.#forward((service) => service.onObserver(connection));
    connection.attach({
      onOpen() {},
      onMessage: (bytes) => this.receive(connection, bytes),
      onClose: () => {
        this.#connections.delete(connection);
        if (this.#service) this.#forward((service) => service.onClose(connection));
      },
    });
  }

  receive(connection: Connection, bytes: Uint8Array, peer?: PeerId): void {
    const copy = Buffer.from(bytes);
    this.#forward((service) => service.onMessage(connection, copy, peer));
  }

  disconnect(): void {
    for (const connection of this.#connections) connection.destroy('Peer closed');
  }

  #forward(call: (service: ObserverService) => void): void {
    this.#service ??= this.#load();
    void this.#service.then((service) => {
      if (service) return call(service);
      // Load it again for the next observer, because a deploy may restore the files.
      this.#service = undefined;
      this.disconnect();
    });
  }
}
