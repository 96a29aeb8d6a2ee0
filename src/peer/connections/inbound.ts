/**
 * Runs the handshake on accepted connections, and limits their number and duration. At the limit,
 * the oldest connection is closed, because a real peer finishes quickly. A refused client counts
 * toward the limit until it disconnects.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { Linked, ListenerHandshake } from '../handshake/handshake.ts';
import { type Refused, refuseUnauthenticated } from '../handshake/handshake-refusals.ts';
import type { Connection } from '../runtime/transport.ts';

export interface InboundEvents {
  /** The handshake succeeded. The receiver must attach its own handlers to the connection. */
  onLinked(connection: Connection, linked: Linked): void;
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
  /** Clients in order of arrival, which is also the order of their deadlines. */
  readonly #clients = new Set<Client>();

  constructor(max: number, events: InboundEvents) {
    this.#max = max;
    this.#events = events;
  }

  /** Earliest handshake deadline, or Infinity if there is none. */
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
        if (misused) this.#abort(client, 'malformed', reason);
        else this.#clients.delete(client);
      },
    });
    const [oldest] = this.#clients;
    if (this.#clients.size > this.#max && oldest !== undefined) {
      this.#abort(oldest, 'crowded', `More than ${this.#max} handshakes were in progress`);
    }
  }

  wake(nowMs: number): void {
    for (const client of this.#clients) {
      if (client.deadlineMs > nowMs) return;
      this.#abort(client, 'timeout', 'The handshake took too long');
    }
  }

  /**
   * Closes the remaining handshakes of a peer that has just linked, and so has abandoned them.
   * Otherwise, a late message could replace the live connection with a dead one.
   */
  supersede(peer: PeerId): void {
    for (const client of this.#clients) {
      if (client.handshake.peer !== peer) continue;
      this.#clients.delete(client);
      client.connection.destroy('The peer is already using another connection');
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
      connection.markAuthenticated?.();
      this.#events.onLinked(connection, step);
    } else if (step.state === 'refused') {
      client.refused = true;
      connection.close(step.refusal.code);
      this.#events.onRefused(connection, step);
    }
  }

  #abort(client: Client, code: 'crowded' | 'malformed' | 'timeout', detail: string): void {
    const { connection, handshake, refused } = client;
    this.#clients.delete(client);
    connection.destroy(detail);
    if (refused) return;
    this.#events.onRefused(connection, refuseUnauthenticated(code, detail, handshake.peer));
  }
}
