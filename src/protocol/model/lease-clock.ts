/**
 * The clock that a coordinator uses for timestamps and leases (rule 6.7). It is the monotonic clock
 * plus every gain of the wall clock over the monotonic clock, so it includes time that a machine
 * spent suspended. Setting the wall clock back has no effect. Setting it forward expires leases
 * early, which is safe.
 */

import { type LeaseTimeMs, leaseTimeMs } from './ids.ts';
import type { Time } from './input.ts';

export interface LeaseClock {
  /** The wall clock's total gain over the monotonic clock. Never decreases. */
  readonly shiftMs: number;
  /** The baseline value of `wall - now`. Any increase over it counts as a gain. */
  readonly leadMs: number;
}

/**
 * How far `wall - now` may drop before the baseline is lowered. Without this slack, jitter of about
 * 1 ms would accumulate as gains. The slack can hide a short suspension, so rule 6.4 subtracts it
 * from the time for which a vote counts.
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
