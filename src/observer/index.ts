/**
 * Looks into a running mesh without taking part in it.
 *
 * @module
 */

export * from './observer.ts';
export type * from './report.ts';
