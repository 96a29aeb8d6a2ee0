/** Finds the lock behind a leader's term, so that a check does not depend on the term itself. */

import assert from 'node:assert/strict';
import type { LeaderTerm, Lock, Peer } from '../../src/peer/index.ts';
import { peerParts } from '../../src/peer/peer-parts.ts';

/** Call this at the start of the work, because the peer forgets a lost lock. */
export function leaderLock(peer: Peer, name: string, { token }: LeaderTerm): Lock {
  const grants = [...(peerParts.get(peer)?.calls.grants.held.values() ?? [])];
  const grant = grants.find((each) => each.token === token && each.names.includes(name));
  assert(grant, `${peer.id} has no lock on "${name}" with the token ${token}`);
  return grant.lock();
}
