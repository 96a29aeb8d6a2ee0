/**
 * Limits the new connections of a peer that looks for a mesh (rule 13.4). Hundreds of peers may
 * start at once on one machine. If each dialled several addresses, all dials would time out.
 */

import type { Contact } from './contacts.ts';

/** A dial that takes this long lets another begin, because its address may be dead. */
export const dialMs = 500;

const dialsMax = 16;

/** A peer that has answered has an open connection. */
export function needsDial({ result }: Contact): boolean {
  return result?.kind !== 'answers';
}

/** How many more dials may begin now. The first is alone, and each two results allow one more. */
export function freeDials(contacts: readonly Contact[], now: number, slowMax: number): number {
  const results = contacts.filter(({ result }) => result !== null && result.kind !== 'silent');
  const running = contacts.filter((it) => it.question !== null && needsDial(it));
  const slow = running.filter(({ askedAt }) => now >= askedAt + dialMs);
  const allowed = Math.min(dialsMax, 1 + Math.floor(results.length / 2));
  return allowed + Math.min(slowMax, slow.length) - running.length;
}

/** Sorts the peers first that are known to run, then those that have waited longest. */
export function byUrgency(one: Contact, other: Contact): number {
  return Number(one.report === null) - Number(other.report === null) || one.askedAt - other.askedAt;
}
