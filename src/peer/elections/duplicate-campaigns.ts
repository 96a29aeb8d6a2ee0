/**
 * Warns if a peer runs two campaigns for the same name. A hot reload causes this, because it runs a
 * module again without stopping the old copy's work.
 */

import { describeNames } from '../api/words.ts';
import type { Warnings } from '../events/warnings.ts';
import type { CampaignKind } from './term.ts';

/**
 * Maximum number of names to warn about. An application that duplicates more names than this
 * presumably does so on purpose.
 */
const warningsMax = 100;

export class DuplicateCampaigns {
  readonly #warnings: Warnings;
  readonly #byName = new Map<string, { count: number }>();
  readonly #warned = new Set<string>();

  constructor(warnings: Warnings) {
    this.#warnings = warnings;
  }

  /** Counts a campaign until `stopped` aborts. */
  add(name: string, kind: CampaignKind, stopped: AbortSignal): void {
    const entry = this.#byName.get(name) ?? { count: 0 };
    this.#byName.set(name, entry);
    stopped.addEventListener('abort', () => {
      if (--entry.count === 0) this.#byName.delete(name);
    });
    if (++entry.count === 1) return;
    // Defer the check, because the application may stop the earlier campaign on its next line.
    void Promise.resolve().then(() => {
      if (entry.count < 2 || this.#warned.has(name) || this.#warned.size === warningsMax) return;
      this.#warned.add(name);
      const message =
        `The ${kind} ${describeNames([name])} is waiting because this peer already has a ` +
        'singleton or election with the same name. This can happen after a hot reload. Either ' +
        'restart the process, or call stop() on the old singleton or close() on the old election.';
      this.#warnings.warn({ type: 'same-name', message });
    });
  }
}
