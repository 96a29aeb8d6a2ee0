/** Shrinks a list by removing ever smaller chunks (Zeller and Hildebrandt, 2002). */

/**
 * Returns a small subset of `items` for which `happens` is still true.
 *
 * @param happens must be true for the full list. It is called at most `triesMax` times.
 */
export async function shrinkList<Item>(
  items: readonly Item[],
  happens: (items: readonly Item[]) => Promise<boolean>,
  triesMax: number,
): Promise<readonly Item[]> {
  let left = items;
  let tries = 0;
  // Try the empty list first, because often no item is needed.
  if (left.length > 1) {
    tries += 1;
    if (await happens([])) return [];
  }
  let size = Math.ceil(left.length / 2);
  while (left.length > 0 && tries < triesMax) {
    let isSmaller = false;
    for (let from = 0; from < left.length && tries < triesMax;) {
      const rest = [...left.slice(0, from), ...left.slice(from + size)];
      tries += 1;
      if (await happens(rest)) {
        left = rest;
        isSmaller = true;
      } else from += size;
    }
    if (size === 1 && !isSmaller) break;
    if (!isSmaller || size > left.length) size = Math.max(1, Math.floor(size / 2));
  }
  return left;
}
