/** FNV-1a: equal on every machine. It does not resist names that are chosen to collide. */

const offsetBasis = 0x811c9dc5;

/** The latest result is kept, because one step looks a name up in several tables. */
const last = { text: '', hash: offsetBasis };

/** The hash of a text's UTF-16 units, as a signed number of 32 bits. */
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
