/**
 * Timers ring when they are due, however long the steps are in which a search lets time pass.
 */

import { type TimeMs, timeMs } from '../../src/protocol/ids.ts';

/**
 * Calls `wake` for each moment between two at which a core wants to be woken, the first included.
 * What was due before, while its process was paused, is done at the first.
 */
export function wakeInTime(
  core: { nextWake(): TimeMs | undefined },
  [from, to]: readonly [TimeMs, TimeMs],
  wake: (at: TimeMs) => void,
): void {
  for (let next: number = from; ; next += 1) {
    const due = core.nextWake();
    if (due === undefined || due >= to || next >= to) return;
    next = Math.max(next, due);
    wake(timeMs(next));
  }
}
