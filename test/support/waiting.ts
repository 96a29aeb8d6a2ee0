/** Helpers for waiting on promises and signals, and for collecting warnings. */

import type { PeerWarning } from '../../src/peer/api/events.ts';
import type { Peer } from '../../src/peer/api/peer.ts';

/** Resolves to the error of a promise that rejects, and else to its value. */
export function errorOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.catch((error: unknown) => error);
}

/** A promise that a callback waits for until the test lets it go on. */
export function gate(): { readonly opened: Promise<void>; open(): void } {
  const { promise: opened, resolve: open } = Promise.withResolvers<void>();
  return { opened, open };
}

export function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve()));
}

/** The warnings of a peer from now on. The list grows. */
export function warningsOf(peer: Peer): PeerWarning[] {
  const warnings: PeerWarning[] = [];
  peer.on('warning', (warning) => warnings.push(warning));
  return warnings;
}

/** Leaves a waiter in the queue. Its call may fail when the test closes the peer. */
export function waitFor(peer: Peer, name: string): void {
  peer.acquire(name).catch(() => {});
}

/** Returns the unhandled rejections that occur while `action` runs. */
export async function unhandledDuring(action: () => Promise<void>): Promise<readonly unknown[]> {
  const seen: unknown[] = [];
  const note = (error: unknown): void => void seen.push(error);
  // Replace the test runner's listeners, which would report each rejection as a failure.
  const others = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', note);
  try {
    await action();
    await new Promise((resolve) => setImmediate(resolve));
  } finally {
    process.removeAllListeners('unhandledRejection');
    for (const other of others) process.on('unhandledRejection', other);
  }
  return seen;
}
