/** FNV-1a: equal on every machine. It does not resist names that are chosen to collide. */

/** The hash of a text's UTF-16 units, as a signed number of 32 bits. */
export function hashOfText(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return hash;
}
