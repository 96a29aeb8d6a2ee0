/**
 * The calls of a peer that wait for a permit, in a line for each semaphore. Each call asks the
 * voters for every permit, so only the first few in line ask. Without the line, 500 calls for 32
 * permits ask 16,000 times, and nothing is granted for seconds.
 */

import { LockTimeoutError } from '../api/errors.ts';
import type { AcquireAnyOptions } from '../api/lock.ts';
import { listen } from '../runtime/listen.ts';
import type { Runtime } from '../runtime/runtime.ts';

/** How many calls ask at the same time. With one, each call would wait for the trips of all. */
const askingMax = 4;

type Ask<T> = (options: AcquireAnyOptions | undefined, hasWaited: boolean) => Promise<T>;

interface Line {
  asking: number;
  /** The functions that resume the waiting calls, in the order of the line. */
  readonly waiting: Set<() => void>;
}

export class PermitLines {
  readonly #runtime: Pick<Runtime, 'meter' | 'monotonic' | 'setTimer'>;
  readonly #lines = new Map<string, Line>();
  #isClosed = false;

  constructor(runtime: Pick<Runtime, 'meter' | 'monotonic' | 'setTimer'>) {
    this.#runtime = runtime;
  }

  /** The calls in line still get their turn. New calls skip the line, and the peer refuses them. */
  close(): void {
    this.#isClosed = true;
  }

  /**
   * Calls `ask` when it is this call's turn, with the part of its `timeout` that is left, and with
   * whether it had to wait.
   */
  wait<T>(semaphore: string, options: AcquireAnyOptions | undefined, ask: Ask<T>): Promise<T> {
    // A call that does not wait needs no place in line.
    if (options?.timeout === 0 || this.#isClosed) return ask(options, false);
    const { meter } = this.#runtime;
    if (meter !== undefined && this.#lines.get(semaphore)?.asking === askingMax) {
      const permit = this.#join(semaphore, options, ask);
      return meter.measure(() => permit);
    }
    return this.#join(semaphore, options, ask);
  }

  async #join<T>(
    semaphore: string,
    options: AcquireAnyOptions | undefined,
    ask: Ask<T>,
  ): Promise<T> {
    const line = this.#lines.get(semaphore) ?? { asking: 0, waiting: new Set() };
    this.#lines.set(semaphore, line);
    const since = this.#runtime.monotonic();
    const mustWait = line.asking === askingMax;
    if (mustWait) await this.#turn(line, { semaphore, ...options });
    else line.asking += 1;
    try {
      const waitedMs = this.#runtime.monotonic() - since;
      const { timeout } = options ?? {};
      if (timeout === undefined) return await ask(options, mustWait);
      return await ask({ ...options, timeout: Math.max(0, timeout - waitedMs) }, mustWait);
    } finally {
      this.#leave(semaphore, line);
    }
  }

  #turn(line: Line, options: AcquireAnyOptions & { readonly semaphore: string }): Promise<void> {
    const { semaphore, signal, timeout = Number.POSITIVE_INFINITY } = options;
    return new Promise((resolve, reject) => {
      const end = (): void => {
        line.waiting.delete(go);
        stopListening?.();
        timer?.cancel();
      };
      const go = (): void => {
        end();
        resolve();
      };
      const stopListening = listen(signal, (reason) => {
        end();
        reject(reason);
      });
      const timer = Number.isFinite(timeout)
        ? this.#runtime.setTimer(timeout, () => {
            const ahead = line.asking + [...line.waiting].indexOf(go);
            end();
            reject(timeoutError(semaphore, timeout, ahead));
          })
        : undefined;
      line.waiting.add(go);
    });
  }

  /** Gives the turn of a finished call to the next call in line. */
  #leave(semaphore: string, line: Line): void {
    const [next] = line.waiting;
    if (next !== undefined) return next();
    line.asking -= 1;
    if (line.asking === 0) this.#lines.delete(semaphore);
  }
}

function timeoutError(semaphore: string, timeout: number, ahead: number): LockTimeoutError {
  const calls = `${ahead} ${ahead === 1 ? 'call' : 'calls'} of this peer`;
  const why = `not granted within ${timeout} ms, behind ${calls}`;
  const message = `Cannot acquire a permit of ${JSON.stringify(semaphore)}: ${why}`;
  return new LockTimeoutError(message, {
    names: [semaphore],
    timeout,
    holders: [],
    ahead,
    voters: [],
  });
}
