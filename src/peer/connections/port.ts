/**
 * The listener and the open sockets of a peer, for its whole life. It outlasts each core, because a
 * free port means an ended process: to a founder (rule 13.2), and to the next process with this id.
 */

import { isError } from '../api/words.ts';
import { isRecord } from '../options/checks.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection, Listener, OnRefused, Transport } from '../runtime/transport.ts';
import { Waiters } from '../runtime/wait.ts';

/** How long `drain` waits for unsent bytes before it destroys the connections. */
const drainMs = 1_000;

export class Port {
  /** The present core. Without one, an accepted connection breaks, and its peer dials again. */
  user: { onAccepted(connection: Connection): void; readonly onRefused: OnRefused } | null = null;
  readonly #transport: Transport;
  readonly #connections = new Set<Connection>();
  readonly #drains = new Waiters();
  #listener: Listener | undefined;
  #opening: Promise<Listener> | undefined;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** `null` until the peer listens. */
  get url(): string | null {
    return this.#listener?.url ?? null;
  }

  /** Listens, unless it does already. @throws {ConfigError} if it cannot */
  async open(): Promise<void> {
    try {
      this.#opening ??= this.#transport.listen(
        (connection) => this.#accept(connection),
        (remote, cause) => this.user?.onRefused(remote, cause),
      );
      this.#listener = await this.#opening;
    } catch (error) {
      this.#opening = undefined;
      throw error;
    }
  }

  /** Like `open`, but a port in use is no fault: `url` stays `null`. */
  openIfFree(): Promise<void> {
    return this.open().catch((error: unknown) => {
      const cause = isError(error) ? error.cause : undefined;
      if (!isRecord(cause) || cause.code !== 'EADDRINUSE') throw error;
    });
  }

  dial(url: string): Connection {
    return this.#track(this.#transport.dial(url));
  }

  /** Resolves once all connections are gone. Their owners must have closed them. */
  async drain(runtime: Pick<Runtime, 'setTimer'>): Promise<void> {
    if (this.#connections.size === 0) return;
    const timer = runtime.setTimer(drainMs, () => {
      for (const connection of this.#connections) connection.destroy('Peer closed');
    });
    await this.#drains.wait();
    timer.cancel();
  }

  /** Stops listening. Never rejects, and a second call does nothing. */
  async close(): Promise<void> {
    const opening = this.#opening;
    this.#opening = undefined;
    await opening?.then((listener) => listener.close()).catch(() => {});
  }

  #accept(connection: Connection): void {
    if (this.user === null) connection.destroy('Peer closed');
    else this.user.onAccepted(this.#track(connection));
  }

  #track(connection: Connection): Connection {
    this.#connections.add(connection);
    connection.onGone = () => {
      this.#connections.delete(connection);
      if (this.#connections.size === 0) this.#drains.resolve();
    };
    return connection;
  }
}
