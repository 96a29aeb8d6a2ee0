/** An entry of a voter and its place in the queue, as far as messages show them. */

import {
  type Generation,
  generation,
  type Incarnation,
  type PeerId,
  type RoundId,
  type RoundNumber,
  type Stamp,
  type TimeMs,
} from '../../protocol/model/ids.ts';
import type { Patience, Resource } from '../../protocol/model/message.ts';

/** What a voter keeps for one incarnation of a coordinator (rule 6.1). */
export interface KeptSession {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  /** By the voter's monotonic clock (rule 6.3). */
  expiresAt: number;
  receivedAt: number;
  readonly entries: Map<RoundNumber, KeptEntry>;
}

export interface KeptEntry {
  readonly id: RoundId;
  /** After a downgrade, all resources are shared (rule 8.9). */
  resources: readonly Resource[];
  readonly patience: Patience;
  readonly ticket: Stamp;
  readonly maxHoldMs: number;
  /** Whether a message of the voter has proved that it has this entry. */
  isSure: boolean;
  committedAt: TimeMs | null;
  /** The generation of the latest vote; 0 before the first vote and after a YIELD. */
  generation: Generation;
  /** The coordinator has yielded the votes up to this generation. */
  returned: Generation;
  /** The rounds that the latest vote waits for. */
  after: readonly RoundId[];
  /** Whether the entry was committed in recovery. Such entries are ahead of all others. */
  isFirst: boolean;
}

/** The generation of an entry that has no vote. */
export const unvoted: Generation = generation(0);

/** Whether an entry may have reached its `maxHoldMs` (rule 6.6). */
export function mayBeOver({ committedAt, maxHoldMs }: KeptEntry, now: TimeMs): boolean {
  return committedAt !== null && now - committedAt >= maxHoldMs;
}

/** Whether `other` is ahead of `entry`. Both must be placed, and `entry` must have a vote. */
export function isAhead(other: KeptEntry, entry: KeptEntry): boolean {
  if (other.generation !== unvoted) return other.generation < entry.generation;
  return other.isFirst && !entry.isFirst;
}
