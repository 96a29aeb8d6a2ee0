/** Reports a condition once it has lasted for a while, and repeats the report until canceled. */

import { after } from '../runtime/alarm.ts';
import type { Runtime } from '../runtime/runtime.ts';

const hourMs = 3_600_000;

export class Reminder {
  readonly #runtime: Runtime;
  readonly #report: (lastedMs: number) => void;
  readonly #sinceMs: number;
  #cancel: () => void;
  hasReported = false;

  /** @param delaysMs the delays before the first reports. Later reports come every hour */
  constructor(runtime: Runtime, delaysMs: readonly number[], report: (lastedMs: number) => void) {
    const [firstMs = hourMs, ...later] = delaysMs;
    this.#runtime = runtime;
    this.#report = report;
    this.#sinceMs = runtime.monotonic();
    this.#cancel = after(runtime, firstMs, () => this.#remind(later));
  }

  get lastedMs(): number {
    return this.#runtime.monotonic() - this.#sinceMs;
  }

  cancel(): void {
    this.#cancel();
  }

  #remind([nextMs = hourMs, ...later]: readonly number[]): void {
    const again = (): void => this.#remind(later);
    this.#cancel();
    // Prefer the collector's timer, the only one that does not keep the process alive. An idle
    // single-peer mesh must let its process exit.
    const timer = this.#runtime.collector?.repeat(nextMs, again);
    this.#cancel = timer ? () => timer.cancel() : after(this.#runtime, nextMs, again);
    this.hasReported = true;
    // Report last, because the callback may cancel this reminder.
    this.#report(this.lastedMs);
  }
}
