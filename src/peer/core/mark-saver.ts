/**
 * Makes the high-water marks that the core asks for durable, one save at a time, and tries again
 * where that fails: until it succeeds the core casts no vote that needs it.
 */

import type { Stamp } from '../../protocol/model/ids.ts';
import type { DurableState } from './durable-state.ts';

/** Called back later, never from within `save` or `wake`. */
export interface MarkSaverEvents {
  onSaved(mark: Stamp): void;
  /** It is tried again at `wakeAtMs`. */
  onFailed(error: unknown): void;
}

/** How long after a failure the next try is. */
const tryAgainMs = 1_000;

export class MarkSaver {
  readonly #durable: DurableState;
  readonly #clock: { monotonic(): number };
  readonly #events: MarkSaverEvents;
  /** The greatest mark asked for that is not durable. */
  #unsaved: Stamp | undefined;
  #isSaving = false;
  #wakeAtMs: number | undefined;

  constructor(durable: DurableState, clock: { monotonic(): number }, events: MarkSaverEvents) {
    this.#durable = durable;
    this.#clock = clock;
    this.#events = events;
  }

  /** When `wake` is due; `undefined` unless a save has failed. */
  get wakeAtMs(): number | undefined {
    return this.#wakeAtMs;
  }

  save(mark: Stamp): void {
    this.#unsaved = mark;
    // A failure that waits for its next try goes on waiting.
    if (!this.#isSaving && this.#wakeAtMs === undefined) void this.#saveAll();
  }

  wake(): void {
    if (this.#wakeAtMs === undefined || this.#wakeAtMs > this.#clock.monotonic()) return;
    this.#wakeAtMs = undefined;
    void this.#saveAll();
  }

  /** Never rejects. */
  async #saveAll(): Promise<void> {
    this.#isSaving = true;
    try {
      for (let mark = this.#unsaved; mark !== undefined; mark = this.#unsaved) {
        await this.#durable.raise(mark);
        if (this.#unsaved === mark) this.#unsaved = undefined;
        this.#events.onSaved(mark);
      }
    } catch (error) {
      this.#wakeAtMs = this.#clock.monotonic() + tryAgainMs;
      this.#events.onFailed(error);
    } finally {
      this.#isSaving = false;
    }
  }
}
