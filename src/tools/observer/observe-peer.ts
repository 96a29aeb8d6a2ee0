/**
 * Implements `observePeer`, which inspects a mesh through a peer in this process.
 */

import type { Peer } from '../../peer/api/peer.ts';
import { isFlag, type Shape } from '../../peer/codec/shapes.ts';
import { throwInvalid } from '../../peer/options/checks.ts';
import { peerParts } from '../../peer/peer-parts.ts';
import { ObserverError, type PeerView } from './observer.ts';
import { ownReport } from './own-report.ts';
import {
  defaultTimeoutMs,
  listQueryOf,
  type MeshQuery,
  meshQueryOf,
  peerWaitMsFor,
} from './queries.ts';
import type { QueryClient } from './query-client.ts';
import type { ClockReport } from './report.ts';
import { isJobsReport, isLocksReport, isMeshReport } from './report-shapes.ts';
import { serviceOf } from './service.ts';

/**
 * Returns a view of the mesh from a peer in this process, using that peer's existing connections.
 *
 * @throws `TypeError` if `peer` was not created by this copy of lockmesh
 * @example
 * ```ts
 * import { observePeer } from 'lockmesh/observer';
 *
 * const { peers } = await observePeer(peer).report();
 * console.log(peers.some(({ id }) => id === peer.id)); // => true
 * ```
 */
export function observePeer(peer: Peer): PeerView {
  const parts =
    peerParts.get(peer) ?? throwInvalid('observe', 'pass the result of await createPeer()', peer);
  const client = serviceOf(parts).client(peerWaitMsFor(defaultTimeoutMs));
  const fail = (code: 'busy' | 'closed', why: string): never => {
    const details = { code, url: peer.url ?? '', peer: peer.id, fault: null };
    throw new ObserverError(`Cannot query ${peer.id}: ${why}`, details);
  };
  const ask = async <T>(query: MeshQuery, shape: Shape<T>): Promise<T> => {
    if (parts.lifecycle.state === 'closed') fail('closed', 'the peer was closed');
    const answer = await client.ask(peer.id, query, shape);
    return (
      answer?.value ?? fail('busy', 'the peer is handling too many queries. Query it less often')
    );
  };
  return {
    own: () => ownReport(parts),
    clocks: () => measureClocks(client),
    report: async (options) => ask(meshQueryOf(options, defaultTimeoutMs), isMeshReport),
    locks: async (options) => ask(listQueryOf('locks', options, defaultTimeoutMs), isLocksReport),
    jobs: async (options) => ask(listQueryOf('jobs', options, defaultTimeoutMs), isJobsReport),
  };
}

async function measureClocks({ ask, parts }: QueryClient): Promise<readonly ClockReport[]> {
  const others = parts.mesh.options.voters.filter((voter) => voter !== parts.options.id);
  const measuring = others.map(async (peer) => {
    const answer = await ask(peer, { type: 'clock' }, isFlag);
    return answer && { peer, roundTripMs: answer.roundTripMs, clockOffsetMs: answer.clockOffsetMs };
  });
  return (await Promise.all(measuring)).filter((clock) => clock !== null);
}
