/**
 * Tells two services apart that use one mesh name, one secret and the same ids: their voters are at
 * other addresses. A mark is four bytes for the address of one voter, so that a handshake has room
 * for all.
 */

import { createHash } from 'node:crypto';
import type { PeerId } from '../../protocol/model/ids.ts';

const markBytes = 4;

/** The marks of all voters, in their order. Zeros stand for a voter without an address. */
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
 * Whether two peers have different addresses for every voter but themselves. Peers of one mesh may
 * have, too: each can be in a network of its own, or addresses change in a rolling restart.
 */
export function isElsewhere(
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

function markOf(address: string): Uint8Array {
  const url = URL.canParse(address) ? new URL(address).href : address;
  return createHash('sha256').update(url).digest().subarray(0, markBytes);
}

function readMark(marks: Uint8Array, at: number): number {
  const mark = marks.subarray(at * markBytes, (at + 1) * markBytes);
  return mark.length < markBytes ? 0 : Buffer.from(mark).readUInt32BE();
}
