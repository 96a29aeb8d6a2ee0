/**
 * Limits the concurrent dials of a peer that is looking for a mesh (rule 13.4). Hundreds of peers
 * may start together on one machine. If each dialed several addresses, all dials would time out.
 */

import type { Contact } from './contacts.ts';

/** Time after which a dial counts as slow. Its address may be dead, so one more dial is allowed. */
export const dialMs = 500;

const dialsMax = 16;

/** Returns whether a query needs a new connection. A peer that responded is still connected. */
export function needsDial({ result }: Contact): boolean {
  return result?.kind !== 'answers';
}

/**
 * Returns how many more dials may start now. The limit starts at one, and grows by one for every
 * two addresses that have responded or refused.
 */
export function freeDials(contacts: readonly Contact[], now: number, slowMax: number): number {
  const results = contacts.filter(({ result }) => result !== null && result.kind !== 'silent');
  const running = contacts.filter((it) => it.question !== null && needsDial(it));
  const slow = running.filter(({ askedAt }) => now >= askedAt + dialMs);
  const allowed = Math.min(dialsMax, 1 + Math.floor(results.length / 2));
  return allowed + Math.min(slowMax, slow.length) - running.length;
}

/** Sorts peers that are known to be running first, then the least recently queried. */
export function byUrgency(one: Contact, other: Contact): number {
  return Number(one.report === null) - Number(other.report === null) || one.askedAt - other.askedAt;
}
