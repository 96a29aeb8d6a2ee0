/**
 * Defines the structured cause of a connection failure, which is created where the failure occurs.
 */

/**
 * The reason that two peers are not connected.
 *
 * - `connection-refused`: nothing is listening on the port, or a firewall rejects the connection.
 * - `unresolved`: the hostname does not resolve.
 * - `no-route`: there is no network route to the host.
 * - `timeout`: the other side did not respond in time.
 * - `tls`: the TLS handshake failed, or a certificate was rejected.
 * - `other-service`: the other side does not speak the lockmesh protocol.
 * - `wrong-peer`: the peer that responded is not the expected one.
 * - `secret`, `version`, `mesh`: the secrets, protocol versions or mesh-wide options differ.
 * - `not-a-member`: the peer is not a voter, and the mesh does not accept members.
 * - `duplicate`: two processes use the same ID.
 * - `stale-incarnation`: a process with the same ID was started more recently.
 * - `crowded`: a connection limit was reached.
 * - `clock-ahead`: the clocks differ by more than `maxClockAhead`.
 * - `connecting`: the first connection attempt is still in progress.
 * - `closed`: the connection was closed for some other reason.
 */
export type FaultCode =
  | ('connection-refused' | 'unresolved' | 'no-route' | 'timeout' | 'tls' | 'other-service')
  | ('wrong-peer' | 'secret' | 'version' | 'mesh' | 'not-a-member' | 'duplicate')
  | ('stale-incarnation' | 'crowded' | 'clock-ahead' | 'connecting' | 'closed');

/**
 * Additional details about a connection failure. Which fields are set depends on the failure's
 * {@link FaultCode}. In these fields, `here` refers to the side that reports the failure, and
 * `there` refers to the other side.
 */
export interface FaultFacts {
  /** Short, human-readable description of the failure. The wording may change between releases. */
  readonly detail: string;
  /**
   * The name of the first option that differs between the two sides, and each side's value for it.
   * Applies to the `mesh` code.
   */
  readonly option?: { readonly name: string; readonly here: string; readonly there: string };
  /** The highest protocol version that each side supports. Applies to the `version` code. */
  readonly versions?: { readonly here: number; readonly there: number };
  /**
   * The duplicate id and the addresses of the two processes that use it. Applies to the `duplicate`
   * code.
   */
  readonly duplicate?: { readonly id: string; readonly addresses: readonly string[] };
  /**
   * How far ahead the other side's clock is, in milliseconds. The value is negative if that clock
   * is behind. Applies to the `clock-ahead` code.
   */
  readonly aheadMs?: number;
  /**
   * The HTTP status, if a web server responded instead of a peer. Applies to the `other-service`
   * code.
   */
  readonly httpStatus?: number;
  /**
   * Why the listening side refused the connection: the client certificate was either missing or
   * rejected. Applies to the `tls` code.
   */
  readonly clientCertificate?: 'missing' | 'refused';
  /** For the `secret` code, which side has no secret configured. Omitted if both have one. */
  readonly withoutSecret?: 'here' | 'there';
}

export interface Cause extends FaultFacts {
  readonly code: FaultCode;
}

/**
 * Returns whether the fault is a process that responds, but refuses this peer until an operator
 * intervenes.
 */
export function isMismatch(code: string | undefined): boolean {
  return code === 'secret' || code === 'mesh' || code === 'tls' || code === 'version';
}
