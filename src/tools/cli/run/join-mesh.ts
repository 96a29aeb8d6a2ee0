/** Starts the peer of `lockmesh run`, which may run on a machine that discovery does not list. */

import type { PeerOptions } from '../../../peer/api/options.ts';
import type { Peer } from '../../../peer/api/peer.ts';
import { createPeer, openDiscovery, startPeer } from '../../../peer/create-peer.ts';
import { resolveOptions } from '../../../peer/options/resolve-options.ts';
import type { DiscoverySource } from '../../../peer/runtime/discovery-source.ts';
import { NodeRuntime } from '../../../peer/runtime/node-runtime.ts';
import { newRunIdentity } from './run-options.ts';

export async function joinMesh(options: PeerOptions): Promise<Peer> {
  const given = resolveOptions(options, newRunIdentity);
  if (given.discovery === null) return createPeer(options);
  // Two calls can be most of the voters. Their defaults must not replace the service's options.
  const keeps = {
    allowSteal: options.allowSteal === undefined,
    lease: options.lease === undefined,
    maxClockDrift: options.maxClockDrift === undefined,
  };
  const resolved = { ...given, discovery: { ...given.discovery, keeps, isCommand: true } };
  const { source } = given.discovery;
  const { discovery: all, transport } = await openDiscovery(source, resolved);
  const discovery = source.kind === 'folder' ? all : offerOnlyListed(all);
  const rest = { stateFile: null, watcher: null, isAlone: false };
  return startPeer(options, resolved, new NodeRuntime({ discovery, transport, ...rest }));
}

/**
 * An instance offers its address before it is listed (rule 13.2). A cron job is never listed, so
 * its vote would break the assumption of discovery. This peer offers only a listed address, and a
 * peer without an address gets no vote. A folder lists every peer.
 */
function offerOnlyListed(source: DiscoverySource): DiscoverySource {
  const listed = new Set<string>();
  return {
    ...source,
    async list(...asked) {
      const answer = await source.list(...asked);
      for (const address of answer.list) listed.add(address);
      return answer;
    },
    addressesOf: (url) => source.addressesOf(url).filter((address) => listed.has(address)),
  };
}
