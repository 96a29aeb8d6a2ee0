/**
 * Repeats the test of an address that has failed it, because its peer may only be busy. Until it
 * passes, no vote goes to that address (rule 13.10).
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import { type Dial, dialFrom } from '../connections/dial.ts';
import type { SharedContext } from '../driver/core-context.ts';

interface Failure {
  readonly url: string;
  testedAt: number;
  test: Dial | null;
}

const repeatMs = 1_000;

export class AddressTests {
  readonly #context: SharedContext;
  readonly #onPassed: () => void;
  readonly #failures = new Map<PeerId, Failure>();

  constructor(context: SharedContext, onPassed: () => void) {
    this.#context = context;
    this.#onPassed = onPassed;
  }

  hasFailed(id: PeerId): boolean {
    return this.#failures.has(id);
  }

  onFailed(id: PeerId, url: string, testedAt: number): void {
    if (!this.hasFailed(id)) this.#failures.set(id, { url, testedAt, test: null });
  }

  /**
   * Call this about once a second.
   *
   * @param urlOf the url that a peer offers now; `null` ends its tests
   */
  review(urlOf: (id: PeerId) => string | null): void {
    const now = this.#context.runtime.monotonic();
    for (const [id, failure] of this.#failures) {
      if (urlOf(id) !== failure.url) {
        failure.test?.cancel();
        this.#failures.delete(id);
      } else if (failure.test === null && now >= failure.testedAt + repeatMs) {
        failure.testedAt = now;
        void this.#repeat(id, failure);
      }
    }
  }

  close(): void {
    for (const { test } of this.#failures.values()) test?.cancel();
  }

  async #repeat(id: PeerId, failure: Failure): Promise<void> {
    failure.test = dialFrom(this.#context, failure.url);
    const fault = await failure.test.probe(id);
    failure.test = null;
    if (fault !== null) return;
    this.#failures.delete(id);
    this.#onPassed();
  }
}
