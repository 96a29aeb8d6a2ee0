/**
 * FNV-1a string hashing, which returns the same result on every machine. It does not resist
 * deliberately chosen collisions.
 */

const offsetBasis = 0x811c9dc5;

/** The most recent result, cached because one step looks up the same name in several tables. */
const last = { text: '', hash: offsetBasis };

/** Returns the hash of a string's UTF-16 code units, as a signed 32-bit integer. */
export function hashOfText(text: string): number {
  if (text === last.text) return last.hash;
  let hash = offsetBasis;
  for (let at = 0; at < text.length; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  last.text = text;
  last.hash = hash;
  return hash;
}
