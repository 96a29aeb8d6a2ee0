/**
 * Defines the transport layer beneath links: connections that deliver whole messages in order, or
 * break. Production uses WebSockets. Tests and the simulator use in-memory connections.
 */

import type { TlsOptions } from '../api/options.ts';
import type { Cause } from './cause.ts';

export type OnRefused = (remote: string, cause: Cause) => void;

export interface Transport {
  /**
   * @param onConnection receives each open connection, and must attach handlers before it returns
   * @param onRefused receives each client that the transport itself refuses, where detectable
   * @throws {ConfigError} if listening on the address fails
   */
  listen(onConnection: (connection: Connection) => void, onRefused?: OnRefused): Promise<Listener>;
  /**
   * Opens a connection. The result arrives as `onOpen` or `onClose`, never synchronously.
   *
   * @param upgradeTimeoutMs replaces `limits.handshakeTimeoutMs` for the upgrade. 0 means no limit
   */
  dial(url: string, upgradeTimeoutMs?: number): Connection;
  /** The local IP address of the latest successful dial, if the transport knows it. */
  readonly localIp?: string | undefined;
  /** The certificates that this peer currently presents. Absent if it does not use TLS. */
  readonly certificates?: { list(): readonly OwnCertificate[] } | undefined;
  /**
   * Sets the certificates for new connections. Absent if the transport has no TLS.
   *
   * @throws {ConfigError} if the certificates are invalid; the previous ones then stay in use
   */
  setSecureContext?(tls: TlsOptions): void;
  /** Passes buffered messages to the operating system, where possible, as the process exits. */
  flushAtExit?(): void;
}

export interface OwnCertificate {
  readonly option: 'tls.cert' | 'listen.server';
  readonly issuedAt: number;
  /** When the certificate expires, or a CA certificate in its chain if that is earlier. */
  readonly expiresAt: number;
  /** The subject of that CA certificate, or `null` if the certificate itself expires first. */
  readonly ca: string | null;
}

export interface Listener {
  /**
   * Sets the certificates for new inbound connections. Absent on a shared server, which is the
   * application's own HTTP server (`listen.server`).
   */
  setSecureContext?(tls: TlsOptions): void;
  /** The URL, such as `ws://127.0.0.1:7400`, or `''` while a shared server is not listening. */
  readonly url: string;
  /** Stops accepting. Open connections stay open. */
  close(): Promise<void>;
}

/**
 * Delivers each message whole, in order and once, or closes. No method calls a handler
 * synchronously. After `close` or `destroy`, only `onClose` is called.
 */
export interface Connection {
  /**
   * The address of the other end, such as `10.0.0.2:51234`. It appears in logs and errors, and
   * supplies the IP address of a peer that reports only its port (discovery/messages.ts).
   */
  readonly remote: string;
  /**
   * Whether third parties might read or alter the messages, because as far as this end can tell,
   * the connection does not use TLS, a loopback address or a socket file.
   */
  readonly isExposed: boolean;
  /**
   * Whether this is a TLS socket, which finishes a write only in the next event loop turn and
   * buffers later writes until then.
   */
  readonly isTls: boolean;
  /** Number of bytes that `send` has accepted but not yet sent. */
  readonly backlog: number;
  /** Whether the other host has accepted this dial, even if its process has not responded. */
  readonly wasAccepted?: boolean;
  /**
   * Whether this dial ended with a TCP reset. A process that exits with unread data causes one,
   * while a running process normally closes its connections in order.
   */
  readonly wasReset?: boolean;
  /** Set by the `Port` class. Called before `onClose`, whichever handlers are attached. */
  onGone?: () => void;
  /** Replaces the previous handlers. */
  attach(handlers: ConnectionHandlers): void;
  /**
   * Lifts the limit on received data. Until this call, a real connection closes as `misused` if the
   * other end sends more than a handshake needs. Call it before the `onMessage` that completes the
   * handshake returns, because a large message may follow immediately.
   */
  markAuthenticated?(): void;
  /**
   * Sends a message, or drops it if the connection is not open. Never throws. After the call,
   * neither the sender nor the connection may modify the bytes.
   */
  send(bytes: Uint8Array): void;
  /** Sends the backlog and the reason, then closes. `onClose` follows within a bounded time. */
  close(reason: string): void;
  /** Closes immediately, and drops the backlog. `onClose` follows. */
  destroy(reason: string): void;
}

export interface ConnectionHandlers {
  /** Called when a dialed connection has opened. Not called for accepted connections. */
  onOpen(): void;
  /** The bytes are valid only during the call. */
  onMessage(bytes: Uint8Array): void;
  /**
   * Called when the backlog has been sent. A connection must call it if the backlog had reached
   * 64 KiB, and may also call it after a smaller backlog.
   */
  onDrain?(): void;
  /**
   * Called once, as the last event, when the connection has closed or failed to open.
   *
   * @param reason text from `close`, `destroy`, the other end or the network
   * @param misused whether the other end sent a message that is too large or of the wrong kind
   * @param cause the structured cause, if the transport knows more than `reason`
   */
  onClose(reason: string, misused: boolean, cause?: Cause): void;
}

/** Error codes for a write after the other end has closed, on Linux, macOS and Windows. */
const endCodes = ['EPIPE', 'ECONNRESET', 'ECONNABORTED', 'ENOTCONN', 'EPROTOTYPE', 'EOF'];

/**
 * Returns whether a connection still delivers received data after a write has failed with `code`.
 * This matters because the last message from a voter that has exited may still be unread, and may
 * contain the record of a job run (rule 14.7). Both real and simulated sockets use this function.
 */
export function keepsReadingAfter(code: unknown): boolean {
  return endCodes.includes(String(code));
}
