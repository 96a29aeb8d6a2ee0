/**
 * Compares voter addresses, to distinguish two services with the same mesh name, secret and IDs. A
 * mark is a four-byte hash of one address, short enough for all marks to fit in a handshake.
 */

import { createHash } from 'node:crypto';
import type { PeerId } from '../../protocol/model/ids.ts';

const markBytes = 4;

/** Returns the marks of all voters, in order. A voter without an address gets a zero mark. */
export function markAddresses(
  voters: readonly PeerId[],
  addresses: ReadonlyMap<PeerId, string>,
): Uint8Array {
  const marks = new Uint8Array(voters.length * markBytes);
  for (const [at, voter] of voters.entries()) {
    const address = addresses.get(voter) ?? '';
    if (address !== '') marks.set(markOf(address), at * markBytes);
  }
  return marks;
}

/**
 * Returns whether two peers disagree on the address of every other voter that both know. This
 * suggests two different services, but can also happen within one mesh, if each peer has its own
 * network or a rolling restart changes the addresses.
 */
export function hasOtherAddresses(
  voters: readonly PeerId[],
  [ours, theirs]: readonly [Uint8Array, Uint8Array],
  themselves: readonly PeerId[],
): boolean {
  let compared = 0;
  for (const [at, voter] of voters.entries()) {
    if (themselves.includes(voter)) continue;
    const [here, there] = [ours, theirs].map((marks) => readMark(marks, at));
    if (here === 0 || there === 0) continue;
    if (here === there) return false;
    compared += 1;
  }
  return compared > 0;
}

/** Rearranges the marks of the voters in `from` to match the voters in `to`. */
export function marksFor(
  marks: Uint8Array,
  from: readonly PeerId[],
  to: readonly PeerId[],
): Uint8Array {
  const result = new Uint8Array(to.length * markBytes);
  for (const [at, voter] of to.entries()) {
    const start = from.indexOf(voter) * markBytes;
    if (start >= 0) result.set(marks.subarray(start, start + markBytes), at * markBytes);
  }
  return result;
}

function markOf(address: string): Uint8Array {
  const url = URL.canParse(address) ? new URL(address).href : address;
  return createHash('sha256').update(url).digest().subarray(0, markBytes);
}

function readMark(marks: Uint8Array, at: number): number {
  const mark = marks.subarray(at * markBytes, (at + 1) * markBytes);
  return mark.length < markBytes ? 0 : Buffer.from(mark).readUInt32BE();
}
