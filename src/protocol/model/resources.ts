/**
 * Validates resource names, detects conflicts and compares round priorities (protocol section 2).
 */

import type { PeerId, Stamp } from './ids.ts';
import type { Patience, Resource } from './message.ts';

export interface Priority {
  readonly ticket: Stamp;
  readonly peer: PeerId;
  readonly patience: Patience;
}

/**
 * Returns whether `a` has priority over `b`. Stealing rounds go first (rule 8.8), then the smaller
 * ticket, then the smaller peer ID.
 */
export function isBefore(a: Priority, b: Priority): boolean {
  const steals = a.patience === 'steal';
  if (steals !== (b.patience === 'steal')) return steals;
  if (a.ticket !== b.ticket) return a.ticket < b.ticket;
  return a.peer < b.peer;
}

/** Returns whether two requests for the same resource have conflicting modes. */
export function excludes(a: Resource, b: Resource): boolean {
  return a.mode === 'exclusive' || b.mode === 'exclusive';
}

export function downgradeToShared(resources: readonly Resource[]): readonly Resource[] {
  return resources.map(({ name }) => ({ name, mode: 'shared' }));
}

export function isExclusive({ mode }: Resource): boolean {
  return mode === 'exclusive';
}

/** Returns whether two claims share a name that at least one of them needs exclusively. */
export function conflicts(a: readonly Resource[], b: readonly Resource[]): boolean {
  return a.some((left) => b.some((right) => left.name === right.name && excludes(left, right)));
}

/** Maximum size of a resource name, in UTF-8 bytes. */
export const nameBytesMax = 1_024;

/** Maximum size of a leader's value, in UTF-8 bytes. */
export const valueBytesMax = 1_024;

/** Maximum number of resource names in a claim. */
export const namesMax = 256;

/** Returns whether `value` is a valid name: 1 to 1,024 UTF-8 bytes, with no lone surrogates. */
export function isName(value: unknown): value is string {
  return typeof value === 'string' && value.length > 0 && isText(value, nameBytesMax);
}

function isText(value: string, bytesMax: number): boolean {
  if (value.length > bytesMax) return false;
  // A UTF-16 code unit takes at most 3 bytes, so a short string needs no byte count.
  const isShort = 3 * value.length <= bytesMax;
  return value.isWellFormed() && (isShort || utf8Bytes(value) <= bytesMax);
}

/**
 * Returns whether `value` is a valid leader value: at most 1,024 bytes, with no lone surrogates.
 */
export function isValue(value: unknown): value is string {
  return typeof value === 'string' && isText(value, valueBytesMax);
}

function utf8Bytes(text: string): number {
  let bytes = 0;
  for (const character of text) {
    const code = character.codePointAt(0) ?? 0;
    bytes += code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x1_0000 ? 3 : 4;
  }
  return bytes;
}

/** Maximum number of claims on a deadlock probe's path (rule 9.3). */
export const hopsMax = 32;
/** Maximum number of names that a probe lists for each round on its path. */
export const hopNamesMax = 4;
