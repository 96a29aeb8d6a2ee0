/**
 * The peer that collects the answers of other peers.
 */

import type { Shape } from '../../peer/options/shapes.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { Answer } from './channel.ts';
import type { Question } from './questions.ts';

export interface Asker {
  readonly parts: PeerParts;
  /** How long `ask` waits. */
  readonly waitMs: number;
  /** Asks a linked peer, or this peer itself. Resolves to `null` without a valid answer. */
  ask<T>(peer: string, question: Question, shape: Shape<T>): Promise<Answer<T> | null>;
}
