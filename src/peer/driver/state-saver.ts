/**
 * Saves the core's high-water marks and its part in the agreement, one at a time, and retries after
 * a failure. The core casts no vote that needs an unsaved mark, and counts no unsaved step.
 */

import type { Stamp } from '../../protocol/model/ids.ts';
import type { Persisted, Saved } from '../../protocol/model/input.ts';
import type { Save } from '../../protocol/model/output.ts';
import type { DurableState } from './durable-state.ts';

/** Called back later, never from within `save` or `wake`. */
export interface StateSaverEvents {
  onSaved(input: Persisted | Saved): void;
  /** The next attempt is at `wakeAtMs`. */
  onFailed(error: unknown): void;
}

const tryAgainMs = 1_000;

export class StateSaver {
  readonly #durable: DurableState;
  readonly #clock: { monotonic(): number };
  readonly #events: StateSaverEvents;
  /** The greatest mark that still has to be saved. */
  #unsaved: Stamp | undefined;
  /** The number of the latest `save` that still has to be written, or 0. */
  #unsavedNumber = 0;
  #isSaving = false;
  #wakeAtMs: number | undefined;

  constructor(durable: DurableState, clock: { monotonic(): number }, events: StateSaverEvents) {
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
    this.#begin();
  }

  keep({ kept, number }: Save): void {
    this.#durable.kept = kept;
    if (number === 0) return;
    this.#unsavedNumber = number;
    this.#begin();
  }

  /** After a failure, new values wait for the next attempt. */
  #begin(): void {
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
      while (this.#unsaved !== undefined || this.#unsavedNumber > 0) {
        const [mark, number] = [this.#unsaved, this.#unsavedNumber];
        await (mark === undefined ? this.#durable.flush() : this.#durable.raise(mark));
        if (this.#unsaved === mark) this.#unsaved = undefined;
        if (this.#unsavedNumber === number) this.#unsavedNumber = 0;
        if (mark !== undefined) this.#events.onSaved({ type: 'persisted', mark });
        if (number > 0) this.#events.onSaved({ type: 'saved', number });
      }
    } catch (error) {
      this.#wakeAtMs = this.#clock.monotonic() + tryAgainMs;
      this.#events.onFailed(error);
    } finally {
      this.#isSaving = false;
    }
  }
}
