/** The phrases that messages share. Like printable.ts, this file also runs in a browser. */

/** `a`, `a and b`, `a, b and c`. */
export function describeList(items: readonly string[], joint: 'and' | 'or' = 'and'): string {
  const last = items.at(-1) ?? '';
  return items.length > 1 ? `${items.slice(0, -1).join(', ')} ${joint} ${last}` : last;
}
