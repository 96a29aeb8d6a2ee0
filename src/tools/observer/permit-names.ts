/**
 * Parses and matches permit names. A permit is a lock named `semaphore#slot`. Ordinary locks can
 * have such names too, and only a peer that uses the semaphore can distinguish them.
 */

import type { KnownSemaphore } from './queries.ts';

export interface PermitName {
  readonly semaphore: string;
  readonly slot: number;
}

/** Splits a permit name into semaphore and slot. Returns `undefined` if it cannot be a permit. */
export function parsePermitName(name: string): PermitName | undefined {
  const at = name.lastIndexOf('#');
  if (at < 0 || !/^(0|[1-9]\d{0,3})$/.test(name.slice(at + 1))) return undefined;
  return { semaphore: name.slice(0, at), slot: Number(name.slice(at + 1)) };
}

/** Returns a function that parses a lock name if it is a permit of one of these semaphores. */
export function permitParserFor(
  semaphores: readonly KnownSemaphore[],
): (name: string) => PermitName | undefined {
  const sizes = new Map(semaphores.map(({ name, permits }) => [name, permits]));
  return (name) => {
    const permit = sizes.size > 0 ? parsePermitName(name) : undefined;
    return permit && permit.slot < (sizes.get(permit.semaphore) ?? 0) ? permit : undefined;
  };
}

/**
 * Returns whether `name` contains `text`, which must be lowercase. If `only` is set, the name must
 * also equal `only` or look like one of its permits.
 */
export function matchesSelection(name: string, only: string | null, text: string): boolean {
  if (only !== null && name !== only && parsePermitName(name)?.semaphore !== only) return false;
  return text === '' || name.toLowerCase().includes(text);
}
