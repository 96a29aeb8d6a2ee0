/**
 * The network below the links: connections that deliver whole messages in order, or break.
 * Production uses WebSockets. Tests and the simulator use memory.
 */

import type { TlsOptions } from '../api/options.ts';
import type { Cause } from './cause.ts';

export type OnRefused = (remote: string, cause: Cause) => void;

export interface Transport {
  /**
   * @param onConnection receives each open connection, and must attach handlers before it returns
   * @param onRefused receives each client that the transport itself refuses, if it can know
   * @throws {ConfigError} if listening on the address fails
   */
  listen(onConnection: (connection: Connection) => void, onRefused?: OnRefused): Promise<Listener>;
  /** The result arrives as `onOpen` or `onClose`, never synchronously. */
  dial(url: string): Connection;
  /** The local IP address of the latest dial that has opened, if the transport knows it. */
  readonly localIp?: string | undefined;
  /**
   * Sets the certificates for new connections. Absent if the transport has no TLS.
   *
   * @throws {ConfigError} if the certificates are invalid; the previous certificates stay
   */
  setSecureContext?(tls: TlsOptions): void;
}

export interface Listener {
  /** As in `Transport`, for the connections that are accepted; absent on a shared server. */
  setSecureContext?(tls: TlsOptions): void;
  /** For example `ws://127.0.0.1:7400`; `''` while a shared server does not listen. */
  readonly url: string;
  /** Stops accepting. Open connections stay open. */
  close(): Promise<void>;
}

/**
 * Delivers each message whole, in order and once, or closes. No method calls a handler
 * synchronously. After `close` or `destroy`, only `onClose` is called.
 */
export interface Connection {
  /** The address of the other end, for messages: `10.0.0.2:51234`. */
  readonly remote: string;
  /** Whether others can read and change the messages: this end sees neither TLS nor loopback. */
  readonly isExposed: boolean;
  /** A TLS socket finishes a write only in the next turn, and keeps later writes until then. */
  readonly isTls: boolean;
  /** Bytes accepted by `send` that have not left yet. */
  readonly backlog: number;
  /** `Port` sets this. The transport calls it before `onClose`, whichever handlers are attached. */
  onGone?: () => void;
  /** Replaces the previous handlers. */
  attach(handlers: ConnectionHandlers): void;
  /**
   * Never throws. If the connection is not open, the bytes are lost. After the call, neither the
   * sender nor the connection may change them.
   */
  send(bytes: Uint8Array): void;
  /** Sends the backlog and the reason, then closes. `onClose` follows within a bounded time. */
  close(reason: string): void;
  /** Closes at once, and drops the backlog. `onClose` follows. */
  destroy(reason: string): void;
}

export interface ConnectionHandlers {
  /** A dialled connection has opened. Not called for accepted connections. */
  onOpen(): void;
  /** The bytes are valid only during the call. */
  onMessage(bytes: Uint8Array): void;
  /** The backlog is 0 again, after a `send` left 64 KiB or more. It may also come for less. */
  onDrain?(): void;
  /**
   * The connection closed, or failed to open. Called once, as the last event.
   *
   * @param reason text from `close`, `destroy`, the other end or the network
   * @param misused whether the other end sent a message that is too large, or of the wrong kind
   * @param cause absent if `reason` is all that the transport knows
   */
  onClose(reason: string, misused: boolean, cause?: Cause): void;
}

/** What a write gives after the other end has gone, on Linux, macOS and Windows. */
const endCodes = ['EPIPE', 'ECONNRESET', 'ECONNABORTED', 'ENOTCONN', 'EPROTOTYPE', 'EOF'];

/**
 * Whether a connection still delivers what has arrived, after a write has failed with this code.
 * The last message of a voter may be the record of a run (rule 14.7). Real and simulated sockets
 * both ask here.
 */
export function readsOnAfter(code: unknown): boolean {
  return endCodes.includes(String(code));
}
