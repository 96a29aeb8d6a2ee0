/**
 * A peer of lockmesh, as users make one.
 */

import { createPeer, type Peer, type PeerOptions } from 'lockmesh';
import { type LockClient, leaseMs } from './lock-client.ts';
import type { LockmeshSetup } from './setup.ts';

export async function connectLockmesh(setup: LockmeshSetup): Promise<LockClient> {
  const peer = await createPeer(optionsOf(setup));
  await peer.ready();
  if (setup.probes) await assertOthersVote(peer);
  return {
    acquire: (key) => peer.acquire(key),
    close: () => peer.close(),
  };
}

/** A lock has a deadline only if it needs the votes of other peers. */
async function assertOthersVote(peer: Peer): Promise<void> {
  const probe = await peer.acquire(`probe of ${peer.id}`, { linger: 0 });
  const { deadline } = probe;
  await probe.release();
  if (deadline < Number.POSITIVE_INFINITY) return;
  throw new Error('Cannot measure a peer that decides alone: another process must have a vote');
}

function optionsOf(setup: LockmeshSetup): PeerOptions {
  const { id, voters, port } = setup;
  // A dial to 0.0.0.0 stays on loopback, but a peer cannot know that. So it seals the link.
  const host = setup.seals ? '0.0.0.0' : '127.0.0.1';
  const urls = Object.entries(voters).map(([each, port]) => [each, `ws://${host}:${port}`]);
  return {
    id,
    lease: leaseMs,
    listen: { host: '127.0.0.1', port },
    logger: false,
    secret: 'only for the benchmark',
    voters: Object.fromEntries(urls),
  };
}
