/**
 * Keeps one listener for all cores of a peer with `discover`. A founder takes an address that
 * refuses for an ended process, so the listener must not close between two cores (rule 13.2).
 */

import { isRecord } from '../options/option-checks.ts';
import type { Connection, Listener, OnRefused, Transport } from '../runtime/transport.ts';

interface User {
  readonly onConnection: (connection: Connection) => void;
  readonly onRefused: OnRefused | undefined;
}

export class LastingTransport implements Transport {
  readonly #inner: Transport;
  #listener: Listener | null = null;
  /** The latest core. */
  #user: User | null = null;
  #opening: Promise<void> | null = null;

  constructor(inner: Transport) {
    this.#inner = inner;
  }

  /** `null` while the port is in use. */
  get url(): string | null {
    return this.#listener?.url ?? null;
  }

  /** Tries to listen. @throws {ConfigError} for any fault except a port in use */
  open(): Promise<void> {
    this.#opening ??= this.#listen().finally(() => {
      this.#opening = null;
    });
    return this.#opening;
  }

  async #listen(): Promise<void> {
    try {
      this.#listener ??= await this.#inner.listen(
        (connection) => this.#accept(connection),
        (...refusal) => this.#user?.onRefused?.(...refusal),
      );
    } catch (error) {
      const cause = error instanceof Error ? error.cause : undefined;
      if (!isRecord(cause) || cause.code !== 'EADDRINUSE') throw error;
    }
  }

  #accept(connection: Connection): void {
    if (this.#user === null) connection.destroy('Peer starts');
    else this.#user.onConnection(connection);
  }

  async listen(onConnection: User['onConnection'], onRefused?: OnRefused): Promise<Listener> {
    this.#user = { onConnection, onRefused };
    return { url: '', close: async () => {} };
  }

  dial(url: string): Connection {
    return this.#inner.dial(url);
  }

  /** Never rejects. */
  async close(): Promise<void> {
    await this.#opening?.catch(() => {});
    await this.#listener?.close().catch(() => {});
  }
}
