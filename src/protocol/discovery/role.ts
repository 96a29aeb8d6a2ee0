/** The roles of a peer in discovery. */

/** What a peer does to get a quorum (rule 13.4). The first role that fits applies. */
export type Role =
  /** It has a quorum, or is hidden. A voter with a quorum still asks the unlinked addresses. */
  | 'none'
  /** Another peer has a quorum. This peer asks that peer. */
  | 'joining'
  /** A peer ahead in line leads. This peer asks that peer, and younger peers may follow in turn. */
  | 'following'
  /** Its list lets it found. It asks all addresses, and younger peers may follow it. */
  | 'founding'
  /** It cannot found, but is first in line. So it asks all addresses. */
  | 'searching'
  /** It cannot found, and asks the first peer in line. */
  | 'waiting';
