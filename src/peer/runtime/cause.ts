/** Why a connection failed, as data. It is made where the fault arises. */

/**
 * The reason that two peers are not connected.
 *
 * - `connection-refused`: nothing is listening on the port.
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
 * Additional details for a {@link FaultCode}. `here` refers to the side that reports the failure,
 * and `there` to the other side.
 */
export interface FaultFacts {
  /** Short, human-readable description of the failure. The wording may change between releases. */
  readonly detail: string;
  /** For `mesh`: the first option that differs. */
  readonly option?: { readonly name: string; readonly here: string; readonly there: string };
  /** For `version`: the highest protocol version of each side. */
  readonly versions?: { readonly here: number; readonly there: number };
  /** For `duplicate`: the duplicated ID and the addresses of both processes. */
  readonly duplicate?: { readonly id: string; readonly addresses: readonly string[] };
  /**
   * For `clock-ahead`: how far ahead the other clock is, in milliseconds. Negative if it is behind.
   */
  readonly aheadMs?: number;
  /** For `other-service`: the HTTP status code that the web server returned. */
  readonly httpStatus?: number;
  /**
   * For `tls`: why the listening side refused the connection. The client certificate was either
   * missing or rejected.
   */
  readonly clientCertificate?: 'missing' | 'refused';
  /** For `secret`: the side that has no secret at all. */
  readonly withoutSecret?: 'here' | 'there';
}

export interface Cause extends FaultFacts {
  readonly code: FaultCode;
}
