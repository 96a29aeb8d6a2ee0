/**
 * The clock for a coordinator's stamps and leases (rule 6.7): the monotonic clock, plus each gain
 * of the wall clock over it. A gain shows the time that a suspended machine has missed. A wall
 * clock that is set back changes nothing. A jump forward ends leases early, which is safe.
 */

import { type LeaseTimeMs, leaseTimeMs } from './ids.ts';
import type { Time } from './input.ts';

export interface LeaseClock {
  /** The total gain of the wall clock. Never decreases. */
  readonly shiftMs: number;
  /** The reference: the wall clock's lead over the monotonic clock that is already counted. */
  readonly leadMs: number;
}

/**
 * How far the wall clock's lead may fall before the reference follows. Without this slack, the
 * jitter of about 1 ms would add up. The slack can hide a suspension, so rule 6.4 subtracts it.
 */
export const leadSlackMs = 20;

export function startLeaseClock(time: Time): LeaseClock {
  return { shiftMs: 0, leadMs: time.wall - time.now };
}

export function stepLeaseClock(clock: LeaseClock, time: Time): LeaseClock {
  const leadMs = time.wall - time.now;
  const gainMs = leadMs - clock.leadMs;
  if (gainMs > 0) return { shiftMs: clock.shiftMs + gainMs, leadMs };
  if (gainMs < -leadSlackMs) return { shiftMs: clock.shiftMs, leadMs };
  return clock;
}

export function leaseNow(clock: LeaseClock, time: Time): LeaseTimeMs {
  return leaseTimeMs(time.now + clock.shiftMs);
}
