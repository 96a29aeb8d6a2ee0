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
 * Additional details about a connection failure. Which fields are set depends on the failure's
 * {@link FaultCode}. In these fields, `here` refers to the side that reports the failure, and
 * `there` refers to the other side.
 */
export interface FaultFacts {
  /** Short, human-readable description of the failure. The wording may change between releases. */
  readonly detail: string;
  /**
   * If the code is `mesh`, this field contains the name of the first option that differs between
   * the two sides, and each side's value for that option.
   */
  readonly option?: { readonly name: string; readonly here: string; readonly there: string };
  /**
   * If the code is `version`, this field contains the highest protocol version that each side
   * supports.
   */
  readonly versions?: { readonly here: number; readonly there: number };
  /**
   * If the code is `duplicate`, this field contains the duplicate id and the addresses of the two
   * processes that use it.
   */
  readonly duplicate?: { readonly id: string; readonly addresses: readonly string[] };
  /**
   * If the code is `clock-ahead`, this field shows how far ahead the other side's clock is, in
   * milliseconds. A negative value means that the other side's clock is behind.
   */
  readonly aheadMs?: number;
  /**
   * If the code is `other-service`, this field contains the HTTP status code that the web server
   * returned.
   */
  readonly httpStatus?: number;
  /**
   * If the code is `tls`, this field shows why the listening side refused the connection: the
   * client certificate was either missing or rejected.
   */
  readonly clientCertificate?: 'missing' | 'refused';
  /** If the code is `secret` and one side has no secret at all, this field identifies that side. */
  readonly withoutSecret?: 'here' | 'there';
}

export interface Cause extends FaultFacts {
  readonly code: FaultCode;
}
