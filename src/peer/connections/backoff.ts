/**
 * Computes retry delays for dials, election campaigns and failed work. The delays grow
 * exponentially, so that a peer that is down causes little load. Jitter keeps peers that fail
 * together from retrying together.
 */

/**
 * Why the last link or dial ended.
 *
 * - `lost`, `failed`: the link broke, or a dial got no response. The peer may return at any time.
 * - `refused`: one side refused the other. An operator must fix the cause.
 * - `duplicate`: the peer is linked to another process with our id. If that process has crashed,
 *   the refusals stop within a fraction of a lease, so retries are frequent.
 */
export type RedialReason = 'lost' | 'failed' | 'refused' | 'duplicate';

/** Initial and maximum retry delay. */
export interface BackoffRange {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** Maximum delay between a refusal and the next dial, in milliseconds. */
export const refusedRedialMsMax = 10_000;

const backoffRanges: Readonly<Record<Exclude<RedialReason, 'duplicate'>, BackoffRange>> = {
  lost: { firstMs: 25, maxMs: 1_000 },
  failed: { firstMs: 50, maxMs: 1_000 },
  refused: { firstMs: 500, maxMs: refusedRedialMsMax },
};

export interface Redial {
  readonly redialReason: RedialReason;
  /** Failed dials since the last link: 1 after the first failure. */
  readonly attempts: number;
  readonly leaseMs: number;
  /** Random number in [0, 1), for jitter. */
  readonly random: number;
}

export function redialDelayMs(redial: Redial): number {
  if (redial.redialReason !== 'duplicate')
    return delayMs(backoffRanges[redial.redialReason], redial);
  // Several dials must fit between the moment the old link expires and the moment the refusals
  // become fatal (see admission.ts).
  const waitMs = Math.max(redial.leaseMs / 40, 5);
  return delayMs({ firstMs: waitMs, maxMs: waitMs }, redial);
}

/** Returns a delay that doubles with each attempt. Jitter reduces it by up to half. */
export function delayMs(
  { firstMs, maxMs }: BackoffRange,
  { attempts, random }: Pick<Redial, 'attempts' | 'random'>,
): number {
  const doublings = Math.min(Math.max(attempts - 1, 0), 16);
  const grown = Math.min(firstMs * 2 ** doublings, maxMs);
  return grown * (0.5 + random / 2);
}
