/**
 * Owns a peer's listener and tracks its open sockets. The listener stays open when the core is
 * replaced, because a free port signals that the process has exited. Both a bootstrapping peer
 * (rule 13.2) and the next process with this id rely on that signal.
 */

import { isError } from '../api/thrown-values.ts';
import { isRecord } from '../codec/shapes.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection, Listener, OnRefused, Transport } from '../runtime/transport.ts';
import { Waiters } from '../runtime/wait.ts';

/** How long `drain` waits for unsent bytes before it destroys the connections. */
const drainMs = 1_000;

export class Port {
  /**
   * The current core's handlers. While `null`, accepted connections are closed, and peers redial.
   */
  handlers: { onAccepted(connection: Connection): void; readonly onRefused: OnRefused } | null =
    null;
  readonly #transport: Transport;
  readonly #connections = new Set<Connection>();
  readonly #drains = new Waiters();
  #listener: Listener | undefined;
  #opening: Promise<Listener> | undefined;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** The listener's URL, or `null` until the peer is listening. */
  get url(): string | null {
    return this.#listener?.url ?? null;
  }

  /** Starts listening, unless already listening. @throws {ConfigError} if listening fails */
  async open(): Promise<void> {
    try {
      this.#opening ??= this.#transport.listen(
        (connection) => this.#accept(connection),
        (remote, cause) => this.handlers?.onRefused(remote, cause),
      );
      this.#listener = await this.#opening;
    } catch (error) {
      this.#opening = undefined;
      throw error;
    }
  }

  /** Like `open`, but resolves if the port is in use. In that case, `url` stays `null`. */
  openIfFree(): Promise<void> {
    return this.open().catch((error: unknown) => {
      const cause = isError(error) ? error.cause : undefined;
      if (!isRecord(cause) || cause.code !== 'EADDRINUSE') throw error;
    });
  }

  dial(url: string): Connection {
    return this.#track(this.#transport.dial(url));
  }

  /** Resolves once all connections have closed. Their owners must close them first. */
  async drain(runtime: Pick<Runtime, 'setTimer'>): Promise<void> {
    if (this.#connections.size === 0) return;
    const timer = runtime.setTimer(drainMs, () => {
      for (const connection of this.#connections) connection.destroy('Peer closed');
    });
    await this.#drains.wait();
    timer.cancel();
  }

  /** Stops listening. Idempotent, and never rejects. */
  async close(): Promise<void> {
    const opening = this.#opening;
    this.#opening = undefined;
    await opening?.then((listener) => listener.close()).catch(() => {});
  }

  #accept(connection: Connection): void {
    if (this.handlers === null) connection.destroy('Peer closed');
    else this.handlers.onAccepted(this.#track(connection));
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
