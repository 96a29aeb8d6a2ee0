/**
 * Distributed locks without a server: peers embedded in each instance of an application agree by
 * two-phase commit.
 *
 * @module
 */

export type * from './api/election.ts';
export * from './api/errors.ts';
export type * from './api/events.ts';
export type * from './api/lock.ts';
export type * from './api/options.ts';
export type * from './api/peer.ts';
export type * from './api/trace-record.ts';
export type * from './api/web-locks.ts';
export type { GroupsStatus, PeerStatus, VoterStatus } from './core/status.ts';
export { createPeer } from './create-peer.ts';
export type {
  DateLike,
  Fire,
  RunCoordinator,
  SingletonFire,
  SingletonOptions,
  StandingSingletonOptions,
  UntimedFire,
} from './elections/singleton.ts';
export type { RunningSingleton } from './elections/standing-singleton.ts';
export type { Logger } from './events/logging.ts';
export type { Permit, PermitOptions, Semaphore, TryPermitOptions } from './locks/semaphore.ts';
export type { AcquireTrace } from './locks/tracing.ts';
