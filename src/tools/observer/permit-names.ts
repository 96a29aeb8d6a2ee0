/**
 * A permit is a lock with the name `semaphore#slot`. Other locks may have such names, too: only a
 * peer that uses the semaphore knows the difference.
 */

import type { KnownSemaphore } from './questions.ts';

export interface PermitName {
  readonly semaphore: string;
  readonly slot: number;
}

/** `undefined` if no permit can have this name. */
export function permitNamed(name: string): PermitName | undefined {
  const at = name.lastIndexOf('#');
  if (at < 0 || !/^(0|[1-9]\d{0,3})$/.test(name.slice(at + 1))) return undefined;
  return { semaphore: name.slice(0, at), slot: Number(name.slice(at + 1)) };
}

/** Returns a function that finds a permit of these semaphores by its name. */
export function describedIn(
  semaphores: readonly KnownSemaphore[],
): (name: string) => PermitName | undefined {
  const sizes = new Map(semaphores.map(({ name, permits }) => [name, permits]));
  return (name) => {
    const permit = sizes.size > 0 ? permitNamed(name) : undefined;
    return permit && permit.slot < (sizes.get(permit.semaphore) ?? 0) ? permit : undefined;
  };
}

/** Whether a name contains `text` (in lower case), and is `only` or may be a permit of `only`. */
export function selects(name: string, only: string | null, text: string): boolean {
  if (only !== null && name !== only && permitNamed(name)?.semaphore !== only) return false;
  return text === '' || name.toLowerCase().includes(text);
}
