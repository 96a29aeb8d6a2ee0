/** What a process and its parent send each other. */

import type { PeerOptions } from '../../../src/peer/api/options.ts';
import type { HistoryOperation } from '../../../src/sim/history/index.ts';
import type { Loss, Span } from './losses.ts';

/** The argument of a process. */
export interface Setup {
  readonly peers: readonly PeerOptions[];
  /** The URL of the module that exports `createPeer`. */
  readonly lockmesh: string;
  readonly clockOffsetMs: number;
  /** No id ever restarts. So the peers ignore wishes (section 16), and take the order `propose`. */
  readonly hasUniqueIds: boolean;
  readonly seed: number;
  /** The ids of all peers of the mesh. */
  readonly ids: readonly string[];
  /** A call that takes longer counts as a call that never ends. */
  readonly patienceMs: number;
}

/** What a process reports without being asked. */
export type News =
  | { type: 'operation'; operation: HistoryOperation }
  | { type: 'call'; kind: string; outcome: string; waitedMs: number }
  | { type: 'fire'; key: string }
  | { type: 'unreachable'; voter: string }
  | { type: 'voter'; voter: string; isVoting: boolean; at: number }
  | { type: 'loss'; loss: Loss }
  | { type: 'stall'; stall: Span }
  /** An event that is correct only after a fault. */
  | { type: 'incident'; what: string };

export type ToParent = News | { type: 'write'; id: number; name: string; token: number };

/** The order that answers a `write`. */
export interface Writer {
  written(id: number, isAccepted: boolean): void;
}

/** The parent, as the code in a process sees it. */
export interface Parent {
  report(news: News): void;
  /** Writes to the fenced table. @returns whether the table accepted the token */
  write(name: string, token: number): Promise<boolean>;
}

/** Milliseconds on the monotonic clock, which all processes of a machine share. */
export function now(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** Reports when this event loop does not turn for 20 ms. @returns a function that stops */
export function watchStalls(report: (stall: Span) => void): () => void {
  let from = now();
  const timer = setInterval(() => {
    const to = now();
    if (to - from >= 20) report({ from, to });
    from = to;
  }, 10).unref();
  return () => clearInterval(timer);
}
