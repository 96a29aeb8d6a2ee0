/** Recognizes rounds that outlive their claims (rules 5.9, 8.2). */

import type { Acquire } from '../../protocol/model/input.ts';
import type { Output } from '../../protocol/model/output.ts';
import type { Claim, CoreView } from './core-view.ts';

/** Whether the round of a claim may be cached if the claim is released now (rule 8.2). */
export function mayLinger({ state, asked }: Claim): boolean {
  return state === 'held' && asked.lingerMs > 0 && asked.maxHoldMs === Number.POSITIVE_INFINITY;
}

/** Whether the step that releases a held claim grants another claim on its round (rule 5.9). */
export function isPassedOn({ number, state }: Claim, outputs: readonly Output[]): boolean {
  if (state !== 'held') return false;
  return outputs.some((output) => output.type === 'granted' && output.round === number);
}

/**
 * Whether a claim may be a follower (rule 8.5). It has sent no PREPARE, and its peer has an older
 * claim with `linger` on the same resources.
 */
export function mayFollow(claim: Claim): boolean {
  const { core, asked, preparedIn, askedIn } = claim;
  if (preparedIn < Number.POSITIVE_INFINITY || asked.lingerMs === 0) return false;
  for (const other of core.claims.values()) {
    if (other.askedIn >= askedIn) return false;
    if (other.asked.lingerMs > 0 && isOnSame(other.asked, asked)) return true;
  }
  return false;
}

/**
 * Whether a stealing claim may wait for an older waiting claim of its peer before it sends PREPARE
 * (rule 8.8).
 */
export function letsOthersFirst({ core, asked, askedIn, preparedIn }: Claim): boolean {
  if (asked.patience !== 'steal' || preparedIn < Number.POSITIVE_INFINITY) return false;
  for (const other of core.claims.values()) {
    if (other.askedIn < askedIn && other.state === 'waiting') return true;
  }
  return false;
}

/** Whether two claims have the same names in the same modes. */
export function isOnSame({ resources }: Acquire, { resources: others }: Acquire): boolean {
  if (resources.length !== others.length) return false;
  return resources.every(({ name, mode }) => {
    return others.some((other) => other.name === name && other.mode === mode);
  });
}

/** The claim whose cached round a new claim reuses at once; `null` if there is none. */
export function roundAgainOf(
  core: CoreView,
  { claim }: Acquire,
  outputs: readonly Output[],
): Claim | null {
  if (core.lingering.size === 0) return null;
  for (const output of outputs) {
    if (output.type !== 'granted' || output.claim !== claim) continue;
    return core.lingering.get(output.round) ?? null;
  }
  return null;
}
