/**
 * Dials peers, and runs the dialler's side of the handshake. If the peer links through an inbound
 * connection first, further events of the dial are ignored.
 */

import { DiallerHandshake, type HandshakeOptions, type Linked } from '../handshake/handshake.ts';
import { type Refused, refuseUnauthenticated } from '../handshake/handshake-refusals.ts';
import { redactUrl } from '../options/voter-url.ts';
import type { Cause } from '../runtime/cause.ts';
import { readCause } from '../runtime/foreign-text.ts';
import type { Connection, Transport } from '../runtime/transport.ts';
import type { Remote } from './remote.ts';

export interface OutboundOptions {
  readonly transport: Transport;
  /** Applies once to connecting, and once to the handshake. */
  readonly handshakeTimeoutMs: number;
  /** By the monotonic clock, in milliseconds. */
  now(): number;
  handshakeOptions(connection: Connection): HandshakeOptions;
  /** The receiver must attach its own handlers. */
  onLinked(connection: Connection, linked: Linked): void;
  /** One side refused the other. The remote is still `dialling`; the connection is closing. */
  onRefused(remote: Remote, connection: Connection, refused: Refused): void;
  /** There was no connection, or it broke. The remote is still `dialling`. */
  onFailed(remote: Remote, connection: Connection, cause: Cause): void;
}

export class Outbound {
  readonly #options: OutboundOptions;

  constructor(options: OutboundOptions) {
    this.#options = options;
  }

  /** Dials a remote that is `waiting`. */
  start(remote: Remote, nowMs: number): void {
    const { onFailed, onLinked, onRefused } = this.#options;
    const { peer, url } = remote;
    if (url === null) return;
    const connection = this.#options.transport.dial(url);
    remote.dialled(connection, nowMs + this.#options.handshakeTimeoutMs);
    const handshake = new DiallerHandshake(this.#options.handshakeOptions(connection), peer);
    connection.attach({
      onOpen: () => {
        if (!isDialling(remote, connection)) return;
        remote.opened(this.#options.now() + this.#options.handshakeTimeoutMs);
        connection.send(handshake.greeting);
      },
      onMessage: (bytes) => {
        if (!isDialling(remote, connection)) return;
        const step = handshake.receive(bytes);
        if (step.send !== null) connection.send(step.send);
        if (step.state === 'linked') {
          onLinked(connection, step);
        } else if (step.state === 'refused') {
          connection.close(step.objection.code);
          onRefused(remote, connection, step);
        }
      },
      onClose: (reason, misused, cause = readCause(reason, peer)) => {
        if (!isDialling(remote, connection)) return;
        if (!misused) return onFailed(remote, connection, cause);
        onRefused(remote, connection, refuseUnauthenticated('malformed', reason, peer));
      },
    });
  }

  /** Ends a dial whose deadline has come. */
  expire(remote: Remote): void {
    const { state } = remote;
    if (state.state !== 'dialling') return;
    const { connection, opened } = state;
    const url = remote.url && redactUrl(remote.url);
    const detail = `${url} did not answer within ${this.#options.handshakeTimeoutMs} ms`;
    connection.destroy(detail);
    // Only a connection that opened and then stayed silent is reported as a refusal.
    if (!opened) return this.#options.onFailed(remote, connection, { code: 'timeout', detail });
    const refused = refuseUnauthenticated('timeout', detail, remote.peer);
    this.#options.onRefused(remote, connection, refused);
  }
}

function isDialling(remote: Remote, connection: Connection): boolean {
  return remote.state.state === 'dialling' && remote.state.connection === connection;
}
