/** Lists a core's claims as the application sees them. */

import { grantedToken } from '../../src/protocol/coordinator/round.ts';
import { noStamp } from '../../src/protocol/model/clock.ts';
import type { ClaimId, Stamp } from '../../src/protocol/model/ids.ts';
import type { Resource } from '../../src/protocol/model/message.ts';
import type { Node } from '../../src/protocol/node.ts';

export interface ClaimView {
  readonly claim: ClaimId;
  readonly resources: readonly Resource[];
  readonly state: 'waiting' | 'held';
  readonly token: Stamp;
}

/** Returns the claims in the order in which they were requested, excluding cached locks. */
export function claimsOf(node: Node): ClaimView[] {
  return node.tables.claims.all().flatMap(({ request, resources, round, state }) => {
    if (state === 'cached') return [];
    const token = round === null ? noStamp : grantedToken(round);
    return { claim: request.claim, resources, state: state === 'held' ? state : 'waiting', token };
  });
}
