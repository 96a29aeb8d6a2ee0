/** Determines from a peer's status whether it can acquire locks. */

import type { PeerStatus } from '../../peer/api/status.ts';

/**
 * Returns whether the peer has a quorum. With `discover`, it can have one while still `starting`,
 * because it becomes ready only when the mesh is settled (rule 13.11).
 */
export function hasQuorum({ discovery, groups, state, voters }: PeerStatus): boolean {
  if (state !== 'starting' || discovery === null) return state === 'ready';
  return voters.length > 0 && groups.quorate > 0;
}
