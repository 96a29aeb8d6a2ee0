/** Defines the context that every part of a peer receives: the shared objects and the core. */

import type { SharedContext } from './core-context.ts';
import type { DriverSupervisor } from './driver-supervisor.ts';

export interface PeerContext extends SharedContext {
  /** Never cache `core.driver`, because a restart replaces it, even during `dispatch`. */
  readonly core: DriverSupervisor;
}
