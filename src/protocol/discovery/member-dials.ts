/**
 * Decides when the only voter dials a member (rule 13.23). Normally the member dials, so a closed
 * port on the voter's host would lock out every other instance.
 */

import type { PeerId } from '../model/ids.ts';
import type { OwnState } from './own-state.ts';
import type { Result } from './report.ts';

/**
 * Returns whether the result shows an unlinked member that reaches some other peer. One that
 * reaches nobody may be unable to open connections, and must not become ready or get a vote.
 */
export function needsDialFromVoter(result: Result | null, self: PeerId, own: OwnState): boolean {
  if (result?.kind !== 'answers' || !own.hasQuorum || own.mesh === null) return false;
  const { canDial, hasQuorum, id, isLeaving, mesh } = result.report;
  if (!canDial || hasQuorum || isLeaving || own.linkedIds.has(id)) return false;
  const { configuration, origin } = own.mesh.state;
  return configuration.voters.every((voter) => voter === self) && mesh?.state.origin === origin;
}
