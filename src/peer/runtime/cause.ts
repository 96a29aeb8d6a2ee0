/** Why a connection failed, as data. It is made where the fault arises. */

/**
 * Why two peers have no link.
 *
 * - `connection-refused`: nothing listens on the port.
 * - `unresolved`: the host name does not resolve.
 * - `no-route`: the network has no route to the host.
 * - `timeout`: the other side did not answer in time.
 * - `tls`: the TLS handshake failed, or a certificate was refused.
 * - `other-service`: the other side does not speak this protocol.
 * - `wrong-peer`: another peer answered than the expected one.
 * - `secret`, `version`, `mesh`: the secrets, the protocol versions or the mesh options differ.
 * - `not-a-member`: the peer is no voter, and the mesh takes no members.
 * - `duplicate`: two processes use one id.
 * - `stale-incarnation`: a newer start of the peer is known.
 * - `crowded`: a limit of connections is reached.
 * - `clock-ahead`: the clocks differ by more than `maxClockAhead`.
 * - `connecting`: no dial has ended yet.
 * - `closed`: the connection ended for another reason.
 */
export type FaultCode =
  | ('connection-refused' | 'unresolved' | 'no-route' | 'timeout' | 'tls' | 'other-service')
  | ('wrong-peer' | 'secret' | 'version' | 'mesh' | 'not-a-member' | 'duplicate')
  | ('stale-incarnation' | 'crowded' | 'clock-ahead' | 'connecting' | 'closed');

/** What is known beside a {@link FaultCode}. `here` is the side that reports the fault. */
export interface FaultFacts {
  /** The fault in a few words, for people. The words may change. */
  readonly detail: string;
  /** For `mesh`: the first option that differs. */
  readonly option?: { readonly name: string; readonly here: string; readonly there: string };
  /** For `version`: the highest protocol version of each side. */
  readonly versions?: { readonly here: number; readonly there: number };
  /** For `duplicate`: the id, and the addresses of both processes. */
  readonly duplicate?: { readonly id: string; readonly addresses: readonly string[] };
  /** For `clock-ahead`: how far the other clock is ahead. Negative if that clock is behind. */
  readonly aheadMs?: number;
  /** For `other-service`: the status that a web server answered with. */
  readonly httpStatus?: number;
  /** For `tls`: the listener refused the side that dialled, because of its certificate. */
  readonly clientCertificate?: 'missing' | 'refused';
  /** For `secret`: the side that has no secret at all. */
  readonly withoutSecret?: 'here' | 'there';
}

export interface Cause extends FaultFacts {
  readonly code: FaultCode;
}
