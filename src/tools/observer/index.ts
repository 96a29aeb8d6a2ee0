/**
 * Inspects a running mesh without joining it.
 *
 * @module lockmesh/observer
 */

export { createObserver } from './create-observer.ts';
export { observePeer } from './observe-peer.ts';
export * from './observer.ts';
export type * from './report.ts';
