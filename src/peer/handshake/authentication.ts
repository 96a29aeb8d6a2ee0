/**
 * Proves that a peer knows a secret, without sending the secret. A proof is an HMAC-SHA256 of the
 * handshake so far, which includes a fresh challenge from each side. It is therefore valid only for
 * one handshake, role and pair of peers. Without a secret, the key is empty, and a proof shows only
 * that both sides saw the same bytes.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';

/** Maximum number of secrets in use during a rotation. */
export const secretsMax = 4;

export const nonceBytes = 32;

export const proofBytes = 32;

export type Side = 'dialler' | 'listener';

const domain = Buffer.from('lockmesh handshake');

/** Returns the bytes that a proof covers. Each part is length-prefixed to avoid ambiguity. */
export function transcript(purpose: Side | 'seal', parts: readonly Uint8Array[]): Uint8Array {
  const chunks: Uint8Array[] = [];
  for (const part of [domain, Buffer.from(purpose), ...parts]) {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(part.length);
    chunks.push(length, part);
  }
  return Buffer.concat(chunks);
}

/** Returns one proof for each of this peer's secrets. */
export function makeProofs(secrets: readonly string[], covered: Uint8Array): Uint8Array[] {
  return keysOf(secrets).map((key) => makeProof(key, covered));
}

/** Returns whether any of `proofs` was made with one of this peer's secrets. */
export function hasProof(
  secrets: readonly string[],
  covered: Uint8Array,
  proofs: readonly Uint8Array[],
): boolean {
  return provenSecrets(keysOf(secrets), covered, proofs).length > 0;
}

/** Returns the secrets that the other side has proved it knows. */
export function provenSecrets(
  secrets: readonly string[],
  covered: Uint8Array,
  proofs: readonly Uint8Array[],
): string[] {
  const given = proofs.slice(0, secretsMax).filter((proof) => proof.length === proofBytes);
  return secrets.filter((secret) => {
    const expected = makeProof(secret, covered);
    return given.some((proof) => timingSafeEqual(proof, expected));
  });
}

function keysOf(secrets: readonly string[]): readonly string[] {
  return secrets.length === 0 ? [''] : secrets.slice(0, secretsMax);
}

function makeProof(key: string, covered: Uint8Array): Uint8Array {
  return createHmac('sha256', key).update(covered).digest();
}
