/** Checks the options that singletons, run coordinators and `runOnce` share. */

import { refuse } from '../options/call-checks.ts';

/** Over 30,000 years. A record's times must be safe integers. */
const foreverMs = 2 ** 50;

export function keptMs(ms: number): number {
  return Math.min(Math.ceil(ms), foreverMs);
}

/** @throws `TypeError` */
export function durationOf(ms: unknown, option: string, act: string): number {
  if (typeof ms === 'number' && ms >= 0) return keptMs(ms);
  return refuse(act, `${option} must be 0 or more milliseconds`, ms);
}

/** @throws `TypeError` */
export function overlapOf(overlap: unknown, act: string): boolean {
  if (overlap === undefined || typeof overlap === 'boolean') return overlap ?? true;
  return refuse(act, 'overlap must be true or false', overlap);
}
