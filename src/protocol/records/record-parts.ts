/** What the parts of section 14 share. */

import type { NodeParts, VoterRoles } from '../links/voter-roles.ts';
import type { PeerId } from '../model/ids.ts';
import type { OldPeers } from './old-peers.ts';
import type { RecordTable } from './record-table.ts';

export interface RecordParts extends NodeParts {
  readonly roles: VoterRoles;
  readonly table: RecordTable;
  readonly oldPeers: OldPeers;
}

/** Whether a message about records reaches this peer now (rule 14.10). */
export function isReachable({ context, links }: NodeParts, peer: PeerId): boolean {
  const link = links.byPeer.get(peer);
  return peer === context.options.id || (link?.greeted === true && link.version >= 3);
}

/**
 * Whether this peer may get records unasked. It cannot tell how late the first frames of a link
 * are, so it must have read one (rule 14.8). Its OFFER brings that echo.
 */
export function canDateRecords(parts: NodeParts, peer: PeerId): boolean {
  return isReachable(parts, peer) && parts.links.byPeer.get(peer)?.echoReceived !== 0;
}

/** The other peers that a message about records reaches, in the order in which they linked. */
export function reachablePeers(parts: NodeParts, countMax: number = Infinity): PeerId[] {
  const peers: PeerId[] = [];
  for (const peer of parts.links.byPeer.keys()) {
    if (isReachable(parts, peer) && peers.push(peer) === countMax) break;
  }
  return peers;
}
