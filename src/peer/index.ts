/**
 * Distributed locks without a server: peers embedded in each instance of an application agree by
 * two-phase commit.
 *
 * @module lockmesh
 */

export type * from './api/election.ts';
export * from './api/errors.ts';
export type * from './api/events.ts';
export type * from './api/lock.ts';
export type * from './api/logger.ts';
export type * from './api/options.ts';
export type * from './api/page.ts';
export type * from './api/peer.ts';
export type * from './api/schedule.ts';
export type * from './api/semaphore.ts';
export type * from './api/singleton.ts';
export type * from './api/status.ts';
export type * from './api/trace-record.ts';
export type * from './api/web-locks.ts';
export { createPeer } from './create-peer.ts';
