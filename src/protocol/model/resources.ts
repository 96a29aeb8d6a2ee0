/** Valid names, conflicts and the priority of rounds (protocol.md, section 2). */

import type { PeerId, Stamp } from './ids.ts';
import type { Patience, Resource } from './message.ts';

export interface Priority {
  readonly ticket: Stamp;
  readonly peer: PeerId;
  readonly patience: Patience;
}

/** A stealing round goes first (rule 8.8), then the smaller ticket, then the smaller peer id. */
export function isBefore(a: Priority, b: Priority): boolean {
  const steals = a.patience === 'steal';
  if (steals !== (b.patience === 'steal')) return steals;
  if (a.ticket !== b.ticket) return a.ticket < b.ticket;
  return a.peer < b.peer;
}

/** Whether two modes of one resource exclude each other. */
export function excludes(a: Resource, b: Resource): boolean {
  return a.mode === 'exclusive' || b.mode === 'exclusive';
}

export function sharedOnly(resources: readonly Resource[]): readonly Resource[] {
  return resources.map(({ name }) => ({ name, mode: 'shared' }));
}

export function isExclusive({ mode }: Resource): boolean {
  return mode === 'exclusive';
}

/** Whether two claims have a common name that at least one of them needs exclusively. */
export function conflicts(a: readonly Resource[], b: readonly Resource[]): boolean {
  return a.some((left) => b.some((right) => left.name === right.name && excludes(left, right)));
}

/** The most bytes of UTF-8 in a name. */
export const nameBytesMax = 1_024;

/** The most bytes of UTF-8 in a leader's value. */
export const valueBytesMax = 1_024;

/** The most names in a claim. */
export const namesMax = 256;

/** Whether `value` may name a resource: 1 to 1,024 bytes of UTF-8, without lone surrogates. */
export function isName(value: unknown): value is string {
  return typeof value === 'string' && value.length > 0 && isText(value, nameBytesMax);
}

function isText(value: string, bytesMax: number): boolean {
  if (value.length > bytesMax) return false;
  // A UTF-16 unit takes at most 3 bytes, so a short text needs no count.
  const isShort = 3 * value.length <= bytesMax;
  return value.isWellFormed() && (isShort || utf8Bytes(value) <= bytesMax);
}

/** Whether a leader may use `value`: at most 1,024 bytes, without lone surrogates. */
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

/** The most claims in the path of a deadlock probe, and the most names of each (rule 9.3). */
export const hopsMax = 32;
export const hopNamesMax = 4;
