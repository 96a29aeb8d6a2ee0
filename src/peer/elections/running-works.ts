/**
 * The works of one peer's leaders that have not settled. A work may outlast its lock, so the lock
 * alone does not keep two campaigns of one name apart.
 */

import type { Calls } from '../locks/calls.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import { listen } from '../runtime/listen.ts';
import { isWithin } from '../runtime/reentrancy.ts';

interface Named {
  readonly locks: Set<HeldLock>;
  readonly waiters: Set<() => void>;
}

const byManager = new WeakMap<Calls, RunningWorks>();

export class RunningWorks {
  readonly #byName = new Map<string, Named>();

  /** All elections and singletons of a peer share one object. */
  static of(calls: Calls): RunningWorks {
    const works = byManager.get(calls) ?? new RunningWorks();
    byManager.set(calls, works);
    return works;
  }

  /** Returns the function to call once the work under `lock` has settled. */
  add(lock: HeldLock): () => void {
    const named: Named = this.#byName.get(lock.name) ?? { locks: new Set(), waiters: new Set() };
    this.#byName.set(lock.name, named);
    named.locks.add(lock);
    return () => {
      named.locks.delete(lock);
      if (named.locks.size === 0) this.#byName.delete(lock.name);
      for (const wake of named.waiters) wake();
    };
  }

  /** Whether a work has lost its lock. Ignores work around the caller, which may await it. */
  hasOverdue(name: string): boolean {
    const locks = this.#byName.get(name)?.locks ?? [];
    return [...locks].some(
      (lock) => !lock.held && lock.grant.state !== 'released' && !isWithin(lock.grant),
    );
  }

  /** Resolves when the next work of this name settles, or when `signal` aborts. */
  nextEnd(name: string, signal: AbortSignal): Promise<void> {
    const waiters = this.#byName.get(name)?.waiters;
    return new Promise((resolve) => {
      if (waiters === undefined || signal.aborted) return resolve();
      const wake = (): void => {
        waiters.delete(wake);
        stopListening?.();
        resolve();
      };
      const stopListening = listen(signal, wake);
      waiters.add(wake);
    });
  }
}
