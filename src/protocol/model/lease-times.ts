/** The lengths of time that coordinators and voters derive from the lease (section 6). */

import { leadSlackMs } from './lease-clock.ts';
import type { MeshOptions } from './options.ts';

type Lease = Pick<MeshOptions, 'leaseMs' | 'maxClockDrift'>;

/** How late a timer on a busy machine is expected to fire. */
const timerSlackMsMax = 50;

/**
 * How long a vote counts after the echoed stamp: one lease, less the drift of two clocks, an
 * unnoticed suspension, and the delay of the timer that reports the loss (rule 6.4).
 */
export function countMs({ leaseMs, maxClockDrift }: Lease): number {
  const timerSlackMs = Math.min(timerSlackMsMax, leaseMs / 20);
  return Math.floor(leaseMs * (1 - maxClockDrift) - leadSlackMs - timerSlackMs);
}

/**
 * How long a vote is fresh after the echoed stamp (rule 5.10). This is less than half of `countMs`,
 * so a new holder outlasts the fresh votes of each rival. Peers of version 3 rely on this value.
 */
export function freshMs(lease: Lease): number {
  return Math.floor(0.4 * countMs(lease));
}

/** How long a voter waits until a vote is stale on every clock, after rounding (rule 4.11). */
export function staleMs(lease: Lease): number {
  return Math.ceil((freshMs(lease) + leadSlackMs + 1) / (1 - lease.maxClockDrift)) + 1;
}
