/** Durations that coordinators and voters derive from the lease period (protocol section 6). */

import { leadSlackMs } from './lease-clock.ts';
import type { MeshOptions } from './options.ts';

type Lease = Pick<MeshOptions, 'leaseMs' | 'maxClockDrift'>;

/** Expected maximum delay of a timer on a busy machine. */
const timerSlackMsMax = 50;

/**
 * Returns how long a vote counts after the echoed timestamp: one lease period, minus margins for
 * clock drift, an undetected suspension, and a delay of the timer that reports the loss (rule 6.4).
 */
export function voteValidityMs({ leaseMs, maxClockDrift }: Lease): number {
  const timerSlackMs = Math.min(timerSlackMsMax, leaseMs / 20);
  return Math.floor(leaseMs * (1 - maxClockDrift) - leadSlackMs - timerSlackMs);
}

/**
 * Returns how long a vote is fresh after the echoed timestamp (rule 5.10). This is less than half
 * of `voteValidityMs`, so a new holder's votes outlast the fresh votes of any competing round.
 * Peers of all releases rely on each other to use this same formula.
 */
export function freshMs(lease: Lease): number {
  return Math.floor(0.4 * voteValidityMs(lease));
}

/**
 * Returns how long a voter must wait until a vote is stale on every peer's clock, allowing for
 * drift and rounding (rule 4.11).
 */
export function staleMs(lease: Lease): number {
  return Math.ceil((freshMs(lease) + leadSlackMs + 1) / (1 - lease.maxClockDrift)) + 1;
}
