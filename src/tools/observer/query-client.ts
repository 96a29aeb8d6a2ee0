/**
 * Defines the interface through which a peer queries other peers while it builds a report.
 */

import type { Shape } from '../../peer/codec/shapes.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { Answer } from './channel.ts';
import type { Query } from './queries.ts';

export interface QueryClient {
  readonly parts: PeerParts;
  /** Timeout for each `ask` call, in milliseconds. */
  readonly waitMs: number;
  /** Queries a linked peer or the local peer. Resolves to `null` if no valid response arrives. */
  ask<T>(peer: string, query: Query, shape: Shape<T>): Promise<Answer<T> | null>;
}
