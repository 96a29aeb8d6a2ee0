/**
 * Proves that a peer knows a secret, without sending it. A proof is an HMAC-SHA256 of the handshake
 * so far, with a fresh challenge from each side. So it is valid for one handshake, role and pair of
 * peers. Without a secret, the key is empty, and a proof shows only that both saw the same bytes.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';

/** How many secrets may be in use during a rotation. */
export const secretsMax = 4;

export const nonceBytes = 32;

export const proofBytes = 32;

/** One proof for each of our secrets. */
export function makeProofs(secrets: readonly string[], transcript: Uint8Array): Uint8Array[] {
  const keys = secrets.length === 0 ? [''] : secrets.slice(0, secretsMax);
  return keys.map((key) => createHmac('sha256', key).update(transcript).digest());
}

/** Whether one of `proofs` was made with one of our secrets. */
export function hasProof(
  secrets: readonly string[],
  transcript: Uint8Array,
  proofs: readonly Uint8Array[],
): boolean {
  let found = false;
  for (const expected of makeProofs(secrets, transcript)) {
    for (const proof of proofs.slice(0, secretsMax)) {
      if (proof.length === proofBytes && timingSafeEqual(proof, expected)) found = true;
    }
  }
  return found;
}
