/**
 * Waits for an event, an abort signal or a timeout, and always cleans up its listeners and timer.
 */

import { listen } from './abort-signals.ts';
import type { Runtime } from './runtime.ts';

/** Options for a wait that rejects with the abort reason if `signal` is aborted. */
interface Abortable {
  readonly signal?: AbortSignal | undefined;
}

/** Options for a wait that resolves with `undefined` after about `ms`. */
interface Timed extends Abortable {
  readonly runtime: Pick<Runtime, 'setTimer'>;
  readonly ms: number;
}

/** Subscribes to the event, which may occur synchronously. Returns a function that unsubscribes. */
type Subscribe<T> = (
  resolve: (value: T) => void,
  reject: (reason: unknown) => void,
) => (() => unknown) | undefined;

/** Settles with whichever happens first. Unsubscribes synchronously, not a microtask later. */
export function wait<T>(limits: Timed, subscribe?: Subscribe<T>): Promise<T | undefined>;
export function wait<T>(limits: Abortable, subscribe: Subscribe<T>): Promise<T>;
export function wait<T>(limits: Abortable | Timed, subscribe?: Subscribe<T>): Promise<unknown> {
  return new Promise((resolve, reject) => {
    if (limits.signal?.aborted) return reject(limits.signal.reason);
    let hasEnded = false;
    let unsubscribe: ReturnType<Subscribe<T>>;
    const ending = (settle: (outcome: unknown) => void) => (outcome?: unknown) => {
      if (hasEnded) return;
      hasEnded = true;
      timer?.cancel();
      stopListening?.();
      unsubscribe?.();
      settle(outcome);
    };
    const succeed = ending(resolve);
    const fail = ending(reject);
    const timer = 'ms' in limits ? limits.runtime.setTimer(limits.ms, succeed) : undefined;
    const stopListening = listen(limits.signal, fail);
    try {
      unsubscribe = subscribe?.(succeed, fail);
    } catch (error) {
      fail(error);
    }
    // The event occurred before `subscribe` returned.
    if (hasEnded) unsubscribe?.();
  });
}

/** A set of calls that are waiting for the same event. They settle in the order of arrival. */
export class Waiters<T = void> {
  readonly #all = new Set<{ resolve(value: T): void; reject(reason: unknown): void }>();

  get size(): number {
    return this.#all.size;
  }

  wait(signal?: AbortSignal): Promise<T> {
    return wait({ signal }, (resolve, reject) => {
      const waiter = { resolve, reject };
      this.#all.add(waiter);
      return () => this.#all.delete(waiter);
    });
  }

  resolve(value: T): void {
    for (const { resolve } of this.#all) resolve(value);
  }

  reject(reason: unknown): void {
    for (const { reject } of this.#all) reject(reason);
  }
}
