/** One moment on each clock of a node. */

import type { LeaseTimeMs, TimeMs } from './ids.ts';
import type { Time } from './input.ts';

export interface Now extends Time {
  /** The lease clock (rule 6.7). */
  readonly lease: LeaseTimeMs;
  /** `now`, less most of the time in which this peer was busy or paused (rule 5.7). */
  readonly listened: TimeMs;
}
