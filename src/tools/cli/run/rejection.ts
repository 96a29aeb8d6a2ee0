/** Notices that no instance accepts `lockmesh run`. While it waits, they cannot form a mesh. */

import type { AddressStatus, PeerStatus } from '../../../peer/api/status.ts';
import { isMismatch } from '../../../peer/discovery/explanations.ts';
import { idPrefix } from './run-options.ts';

export interface Rejection {
  readonly by: AddressStatus;
  /** How long the rejection must last, because an instance that accepts the call may start. */
  readonly patienceMs: number;
}

const aloneMs = 3_000;

/** Outlasts an open question, and one wrong call that rejects several correct calls. */
const unsureMs = 8_000;

export function rejectionOf({ discovery, id, state }: PeerStatus): Rejection | null {
  if (discovery === null || state === 'ready' || discovery.waiting?.code === 'joining') return null;
  const by = discovery.addresses.find(({ cause }) => isMismatch(cause));
  const others = discovery.addresses.filter(({ cause, detail, result }) => {
    return result !== 'refuses' && detail !== id && !isMismatch(cause);
  });
  if (by === undefined || others.some(mayAccept)) return null;
  return { by, patienceMs: others.length === 0 ? aloneMs : unsureMs };
}

/** A silent instance may only be busy. Other calls do not count: they may have the same mistake. */
function mayAccept({ detail, result }: AddressStatus): boolean {
  if (result !== 'answers') return result === 'silent';
  // For an address that answers, this field is no sentence.
  const id = detail ?? '';
  return !id.startsWith(idPrefix);
}
