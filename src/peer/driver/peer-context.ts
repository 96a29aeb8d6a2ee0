/** What each part of a peer gets, besides its neighbours. */

import type { SharedContext } from './core-context.ts';
import type { DriverSupervisor } from './driver-supervisor.ts';

export interface PeerContext extends SharedContext {
  /** Read `core.driver` for each use, because a restart replaces it, even during `tell`. */
  readonly core: DriverSupervisor;
}
