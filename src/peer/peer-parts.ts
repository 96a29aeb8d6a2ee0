/** Exposes the internals of a peer, or of a `recordPeer` wrapper, to observers and metrics. */

import type { Peer } from './api/peer.ts';
import type { DiscoveryDriver } from './discovery/discovery-driver.ts';
import type { PeerContext } from './driver/peer-context.ts';
import type { Proposals } from './driver/proposals.ts';
import type { Elections } from './elections/elections.ts';
import type { Schedules } from './jobs/schedules/schedules.ts';
import type { Calls } from './locks/calls.ts';
import type { ChangeWatch } from './status/change-watch.ts';

export interface PeerParts extends PeerContext {
  readonly peer: Peer;
  readonly proposals: Proposals;
  readonly changes: ChangeWatch;
  readonly discovery: Pick<DiscoveryDriver, 'lockouts' | 'notes' | 'status'> | null;
  readonly calls: Calls;
  readonly schedules: Schedules;
  readonly workers: Elections['workers'];
}

export const peerParts: WeakMap<Peer, PeerParts> = new WeakMap();

/** The methods that are bound to their peer, so that `.finally(peer.close)` works. */
export const peerMethods: readonly (keyof Peer)[] = [
  'withLock',
  'acquire',
  'tryAcquire',
  'acquireAny',
  'tryAcquireAny',
  'semaphore',
  'query',
  'elect',
  'runCoordinator',
  'ready',
  'status',
  'health',
  'page',
  'close',
  'singleton',
  'runOnce',
  'schedule',
  'setSecureContext',
];
