/** Reports a state if it lasts, and again while it lasts. A short state causes no line. */

import { after } from '../runtime/alarm.ts';
import type { Runtime } from '../runtime/runtime.ts';

const hourMs = 3_600_000;

export class Reminder {
  readonly #runtime: Runtime;
  readonly #report: (lastedMs: number) => void;
  readonly #sinceMs: number;
  #cancel: () => void;
  hasReported = false;

  /** @param delaysMs the time before each of the first reports. Later reports come every hour */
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
    // Only the collector's timer lets the process end, which an idle mesh of one must allow.
    const timer = this.#runtime.collector?.repeat(nextMs, again);
    this.#cancel = timer ? () => timer.cancel() : after(this.#runtime, nextMs, again);
    this.hasReported = true;
    // The report comes last, because its listener may end the state.
    this.#report(this.lastedMs);
  }
}
