/** Waits for an event, a signal or a time. No listener and no timer outlives its wait. */

import { listen } from './listen.ts';
import type { Runtime } from './runtime.ts';

/** An abort rejects the wait with its reason. */
interface Abortable {
  readonly signal?: AbortSignal | undefined;
}

/** After about `ms`, the wait resolves with `undefined`. */
interface Timed extends Abortable {
  readonly runtime: Pick<Runtime, 'setTimer'>;
  readonly ms: number;
}

/** Starts to listen for the event, which may come at once. @returns stops listening */
type Subscribe<T> = (
  resolve: (value: T) => void,
  reject: (reason: unknown) => void,
) => (() => unknown) | undefined;

/** Settles with what comes first. It stops listening at that moment, not a microtask later. */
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
    // The event came before `subscribe` returned.
    if (hasEnded) unsubscribe?.();
  });
}

/** The calls that wait for one event. They settle in the order in which they began. */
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
