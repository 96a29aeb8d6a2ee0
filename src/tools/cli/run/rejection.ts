/**
 * Detects that no instance accepts the connection from `lockmesh run`. It must then give up,
 * because the instances cannot bootstrap a mesh while it keeps trying to join.
 */

import type { AddressStatus, PeerStatus } from '../../../peer/api/status.ts';
import { isMismatch } from '../../../peer/discovery/explanations.ts';
import { idPrefix } from './run-options.ts';

export interface Rejection {
  readonly by: AddressStatus;
  /** How long the rejection must last before giving up, since an accepting instance may start. */
  readonly giveUpAfterMs: number;
}

const aloneMs = 3_000;

/**
 * The longer wait, for when other addresses are undecided. It outlasts a pending query, and one
 * misconfigured `lockmesh run` that rejects several correct ones.
 */
const unsureMs = 8_000;

export function rejectionOf({ discovery, id, state }: PeerStatus): Rejection | null {
  if (discovery === null || state === 'ready' || discovery.waiting?.code === 'joining') return null;
  const by = discovery.addresses.find(({ cause }) => isMismatch(cause));
  const others = discovery.addresses.filter(({ cause, detail, result }) => {
    return result !== 'refuses' && detail !== id && !isMismatch(cause);
  });
  if (by === undefined || others.some(mayAccept)) return null;
  return { by, giveUpAfterMs: others.length === 0 ? aloneMs : unsureMs };
}

/**
 * Returns whether an instance at this address may accept the peer. An unresponsive one may just be
 * busy. Other `lockmesh run` processes do not count, because they may share the misconfiguration.
 */
function mayAccept({ detail, result }: AddressStatus): boolean {
  if (result !== 'answers') return result === 'silent';
  // For an address that responds, `detail` is the peer's ID.
  const id = detail ?? '';
  return !id.startsWith(idPrefix);
}
