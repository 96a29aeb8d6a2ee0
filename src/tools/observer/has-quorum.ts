/** Tells from its status whether a peer can take locks. */

import type { PeerStatus } from '../../peer/api/status.ts';

/** With `discover`, a peer with a quorum is `starting` until its mesh is settled (rule 13.11). */
export function hasQuorum({ discovery, groups, state, voters }: PeerStatus): boolean {
  if (state !== 'starting' || discovery === null) return state === 'ready';
  return voters.length > 0 && groups.quorate > 0;
}
