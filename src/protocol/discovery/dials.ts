/**
 * Limits the new connections of a peer that looks for a mesh (rule 13.19). Hundreds of peers may
 * start at once on one machine. If each dialled several addresses, all dials would time out.
 */

import type { Contact } from './contacts.ts';

/** A dial that takes this long lets another begin, because its address may be dead. */
export const dialMs = 500;

const slowDialsMax = 3;
const dialsMax = 16;

/** A peer that has answered has an open connection. */
export function needsDial({ result }: Contact): boolean {
  return result?.kind !== 'answers';
}

/** How many more dials may begin now. The first is alone, and each two results allow one more. */
export function freeDials(contacts: readonly Contact[], now: number): number {
  let [results, running, slow] = [0, 0, 0];
  for (const contact of contacts) {
    const { askedAt, question, result } = contact;
    if (result !== null && result.kind !== 'silent') results += 1;
    if (question === null || !needsDial(contact)) continue;
    const isSlow = now >= askedAt + dialMs;
    // An address that was silent before must not keep new addresses waiting.
    if (isSlow && result?.kind === 'silent') continue;
    running += 1;
    if (isSlow) slow += 1;
  }
  return Math.min(dialsMax, 1 + Math.floor(results / 2)) + Math.min(slowDialsMax, slow) - running;
}
