/**
 * Which rounds have begun on which names: whether one that has not was passed by a younger one is
 * found without a look at all that wait (rule 10.3).
 */

import type { Mode } from '../model/message.ts';
import type { Round } from './round.ts';

export class Begun {
  /** The last place in line on each name. */
  readonly #last: Readonly<Record<Mode, Map<string, number>>> = {
    exclusive: new Map(),
    shared: new Map(),
  };

  add({ order, resources }: Round): void {
    for (const { mode, name } of resources) {
      const last = this.#last[mode];
      last.set(name, Math.max(order, last.get(name) ?? 0));
    }
  }

  /** Whether a conflicting round has begun that stands behind this one. */
  hasPassed({ order, resources }: Round): boolean {
    const { exclusive, shared } = this.#last;
    return resources.some(({ mode, name }) => {
      if ((exclusive.get(name) ?? 0) > order) return true;
      return mode === 'exclusive' && (shared.get(name) ?? 0) > order;
    });
  }
}
