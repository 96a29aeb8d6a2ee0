/** Messages between a child process and its parent. */

import type { PeerOptions } from '../../../src/peer/api/options.ts';
import type { HistoryOperation } from '../../../src/sim/index.ts';
import type { Loss, Span } from './losses.ts';

/** The configuration that a child process receives at startup. */
export interface Setup {
  readonly peers: readonly PeerOptions[];
  /** The URL of the module that exports `createPeer`. */
  readonly lockmesh: string;
  readonly clockOffsetMs: number;
  /** IDs are never reused, so peers obey `propose`, not desired configurations (section 16). */
  readonly hasUniqueIds: boolean;
  readonly seed: number;
  /** The ids of all peers of the mesh. */
  readonly ids: readonly string[];
  /** A call that takes longer than this is considered stuck. */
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

/** The command with which the parent answers a `write`. */
export interface Writer {
  written(id: number, isAccepted: boolean): void;
}

/** A child process's interface to its parent. */
export interface Parent {
  report(news: News): void;
  /** Writes to the fenced table. @returns whether the table accepted the token */
  write(name: string, token: number): Promise<boolean>;
}

/** Milliseconds on the monotonic clock, which all processes of a machine share. */
export function now(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** Reports event loop stalls of at least 20 ms. Returns a function that stops monitoring. */
export function watchStalls(report: (stall: Span) => void): () => void {
  let from = now();
  const timer = setInterval(() => {
    const to = now();
    if (to - from >= 20) report({ from, to });
    from = to;
  }, 10).unref();
  return () => clearInterval(timer);
}
