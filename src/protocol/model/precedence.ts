/** Decides which of two voters may vote if their mesh options differ (rule 7.7). */

import type { Incarnation, PeerId } from './ids.ts';

/** A voter's precedence. `gives-way` means that it is waiting for voters with different options. */
export type Precedence = 'gives-way' | 'starting' | 'voting';

/** All precedences, from lowest to highest. */
export const precedences: readonly Precedence[] = ['gives-way', 'starting', 'voting'];

export interface Rival {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly precedence: Precedence;
}

/**
 * Returns whether `ours` must not vote while `theirs` runs. In a tie, the voter that started later
 * gives way.
 */
export function mustGiveWay(ours: Rival, theirs: Rival): boolean {
  const ahead = precedences.indexOf(theirs.precedence) - precedences.indexOf(ours.precedence);
  if (ahead !== 0) return ahead > 0;
  if (theirs.incarnation !== ours.incarnation) return theirs.incarnation < ours.incarnation;
  return theirs.peer < ours.peer;
}
