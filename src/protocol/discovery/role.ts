/** The roles that a peer can take while it looks for a mesh. */

/** What a peer is doing to get a quorum (rule 13.4). The first matching role applies. */
export type Role =
  /**
   * The peer has a quorum, or is hidden because it cannot restore its socket file. A voter with a
   * quorum still queries unlinked addresses.
   */
  | 'none'
  /** Another peer has a quorum, and this peer queries it. */
  | 'joining'
  /** The peer follows and queries a peer ahead in line. Younger peers may follow it in turn. */
  | 'following'
  /** The peer is bootstrapping. It queries all addresses, and younger peers may follow it. */
  | 'bootstrapping'
  /** The peer cannot bootstrap but is first in line, so it queries all addresses. */
  | 'searching'
  /** The peer cannot bootstrap, and queries the first peer in line. */
  | 'waiting';
