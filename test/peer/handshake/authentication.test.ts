/**
 * Proofs of the shared secret: which secrets match, and which proofs are invalid.
 */

import { describe, expect, test } from 'vitest';
import { hasProof, makeProofs, proofBytes } from '../../../src/peer/handshake/authentication.ts';

const said = Buffer.from('what the two said');

describe('hasProof()', () => {
  test.each<[string, readonly string[], readonly string[], boolean]>([
    ['the same secret', ['one secret'], ['one secret'], true],
    ['a different secret', ['one secret'], ['other secret'], false],
    ['the new secret, known as the second', ['new secret'], ['old secret', 'new secret'], true],
    ['two secrets, one of them known', ['new secret', 'old secret'], ['old secret'], true],
    ['two secrets, none of them known', ['new secret', 'old secret'], ['third secret'], false],
    ['no secret where none is used', [], [], true],
    ['no secret where one is used', [], ['one secret'], false],
    ['a secret where none is used', ['one secret'], [], false],
  ])('returns the expected result for %s', (_, theirs, ours, expected) => {
    expect(hasProof(ours, said, makeProofs(theirs, said))).toBe(expected);
  });

  test('rejects a proof of a different transcript', () => {
    expect(hasProof(['one secret'], said, makeProofs(['one secret'], Buffer.from('else')))).toBe(
      false,
    );
  });

  test('rejects a missing proof, a short proof, and too many proofs', () => {
    const secret = ['one secret'];
    const [proof = new Uint8Array(0)] = makeProofs(secret, said);
    const wrong = new Uint8Array(proofBytes);
    expect(hasProof(secret, said, [])).toBe(false);
    expect(hasProof(secret, said, [proof.subarray(1)])).toBe(false);
    expect(hasProof(secret, said, [wrong, wrong, wrong, proof])).toBe(true);
    expect(hasProof(secret, said, [wrong, wrong, wrong, wrong, proof])).toBe(false);
  });

  test('uses proofs that do not contain the secret', () => {
    const [proof] = makeProofs(['one secret'], said);
    expect(Buffer.from(proof ?? []).toString('hex')).toHaveLength(64);
    expect(Buffer.from(proof ?? []).includes('secret')).toBe(false);
  });
});
