/**
 * Accepted connections whose other end has not proved who it is: bounded in number and in time.
 * Beyond the bound the oldest gives remote, since an honest peer is through within moments. One that
 * was refused counts until its connection is gone.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { ListenerHandshake, PeerIdentity } from '../handshake/handshake.ts';
import { type Refused, refuseUnauthenticated } from '../handshake/handshake-refusals.ts';
import type { Connection } from '../runtime/transport.ts';

export interface InboundEvents {
  /** Its handlers are the receiver's from now on. */
  onLinked(connection: Connection, peer: PeerIdentity): void;
  onRefused(connection: Connection, refused: Refused): void;
}

interface Client {
  readonly connection: Connection;
  readonly handshake: ListenerHandshake;
  readonly deadlineMs: number;
  refused: boolean;
}

export class Inbound {
  readonly #max: number;
  readonly #events: InboundEvents;
  /** The oldest first, and so the one whose deadline comes first. */
  readonly #clients = new Set<Client>();

  constructor(max: number, events: InboundEvents) {
    this.#max = max;
    this.#events = events;
  }

  /** When the next deadline comes; Infinity when there is none. */
  get wakeAtMs(): number {
    for (const client of this.#clients) return client.deadlineMs;
    return Number.POSITIVE_INFINITY;
  }

  add(connection: Connection, handshake: ListenerHandshake, deadlineMs: number): void {
    const client: Client = { connection, handshake, deadlineMs, refused: false };
    this.#clients.add(client);
    connection.attach({
      onOpen() {},
      onMessage: (bytes) => this.#receive(client, bytes),
      onClose: (reason, misused) => {
        if (misused) this.#cut(client, 'malformed', reason);
        else this.#clients.delete(client);
      },
    });
    const [oldest] = this.#clients;
    if (this.#clients.size > this.#max && oldest !== undefined) {
      this.#cut(oldest, 'crowded', `More than ${this.#max} connections were in their handshake`);
    }
  }

  wake(nowMs: number): void {
    for (const client of this.#clients) {
      if (client.deadlineMs > nowMs) return;
      this.#cut(client, 'timeout', 'The handshake took too long');
    }
  }

  /**
   * Cuts those that say they are `peer`, which has just linked by another connection. They began
   * before it, so the peer itself has given them up; its last words on them may still be under remote,
   * and would put a dead connection in the place of the live one.
   */
  supersede(peer: PeerId): void {
    for (const client of this.#clients) {
      if (client.handshake.peer !== peer) continue;
      this.#clients.delete(client);
      client.connection.destroy('The peer has linked by another connection');
    }
  }

  destroy(reason: string): void {
    for (const { connection } of this.#clients) connection.destroy(reason);
    this.#clients.clear();
  }

  #receive(client: Client, bytes: Uint8Array): void {
    const { connection, handshake, refused } = client;
    if (refused) return;
    const step = handshake.receive(bytes);
    if (step.send !== null) connection.send(step.send);
    if (step.state === 'linked') {
      this.#clients.delete(client);
      this.#events.onLinked(connection, step.peer);
    } else if (step.state === 'refused') {
      client.refused = true;
      connection.close(step.objection.code);
      this.#events.onRefused(connection, step);
    }
  }

  #cut(client: Client, code: 'crowded' | 'malformed' | 'timeout', detail: string): void {
    const { connection, handshake, refused } = client;
    this.#clients.delete(client);
    connection.destroy(detail);
    if (refused) return;
    this.#events.onRefused(connection, refuseUnauthenticated(code, detail, handshake.peer));
  }
}
