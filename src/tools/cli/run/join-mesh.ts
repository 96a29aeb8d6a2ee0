/** Starts the peer for `lockmesh run`, which may be on a machine that discovery does not list. */

import type { PeerOptions } from '../../../peer/api/options.ts';
import type { Peer } from '../../../peer/api/peer.ts';
import { createPeer, startPeer } from '../../../peer/create-peer.ts';
import { warnOfOptions } from '../../../peer/events/option-warnings.ts';
import { resolveOptions } from '../../../peer/options/resolve-options.ts';
import { peerParts } from '../../../peer/peer-parts.ts';
import type { DiscoverySource } from '../../../peer/runtime/discovery-source.ts';
import { newRunIdentity } from './run-options.ts';

export async function joinMesh(options: PeerOptions): Promise<Peer> {
  const resolved = resolveOptions(options, newRunIdentity);
  if (resolved.discovery === null) return createPeer(options);
  const { allowSteal, leaseMs, maxClockDrift } = resolved.mesh;
  // Request only the options that were set explicitly. Two `lockmesh run` processes can be a
  // majority of the voters, and their defaults must not replace the service's options.
  const desiredOptions = {
    ...(options.allowSteal !== undefined && { allowSteal }),
    ...(options.lease !== undefined && { leaseMs }),
    ...(options.maxClockDrift !== undefined && { maxClockDrift }),
  };
  const discovery = { ...resolved.discovery, desiredOptions, isCommand: true };
  const wrap = discovery.platform.hasUnlistedPeers ? offerOnlyListed : undefined;
  const peer = await startPeer({ ...resolved, discovery }, wrap);
  warnOfOptions(options, resolved, (warning) => peerParts.get(peer)?.warnings.warn(warning));
  return peer;
}

/**
 * Wraps a discovery source so that the peer offers its address for voting only after discovery has
 * listed that address. Until then, the peer cannot become a voter.
 *
 * A service instance offers its address before it is listed (rule 13.2). However, `lockmesh run`
 * may never be listed, for example in a cron job, and making it a voter would then break the
 * discovery assumption. Unlike a pod (rule 13.18), this peer does not expect to be listed later: as
 * a member, it stops its lookups and does not delay its peer note.
 */
function offerOnlyListed(source: DiscoverySource): DiscoverySource {
  const listed = new Set<string>();
  return {
    ...source,
    async list(...args) {
      const answer = await source.list(...args);
      for (const address of answer.list) listed.add(address);
      return answer;
    },
    addressesOf: (url) => source.addressesOf(url).filter((address) => listed.has(address)),
  };
}
