/** Splits the list of a coordinator's rounds into LIVE messages that fit a frame (rule 3.4). */

import { type RoundNumber, roundNumber } from '../model/ids.ts';
import type { Live } from '../model/message.ts';

/** A peer accepts no more rounds in one LIVE. */
const liveMax = 10_000;

/** The messages cover all numbers up to `lastNumber`. `numbers` must be sorted. */
export function liveOf(numbers: readonly RoundNumber[], lastNumber: number): Live[] {
  const parts: Live[] = [];
  let first = 1;
  for (let index = 0; first <= lastNumber; index += liveMax) {
    const rounds = numbers.slice(index, index + liveMax);
    const isLast = index + liveMax >= numbers.length;
    const last = isLast ? lastNumber : (rounds.at(-1) ?? lastNumber);
    parts.push({ type: 'live', first: roundNumber(first), last: roundNumber(last), rounds });
    first = last + 1;
  }
  return parts;
}
