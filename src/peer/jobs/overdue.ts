/** Notices that a run, or the wait for its lock, keeps a job from its next due time. */

import { Reminder } from '../events/reminder.ts';
import type { Runtime, Timer } from '../runtime/runtime.ts';

/** A deploy may delay a job by this time. `lockmesh jobs` allows the same. */
const toleranceMs = 60_000;

/** Calls `report` a minute after the due time `next`, and then hourly. */
export function whileOverdue(runtime: Runtime, next: number, report: () => void): Timer {
  let reminder: Reminder | undefined;
  let isCancelled = false;
  // A wait that is over within its turn saves the cost of a timer.
  runtime.endOfTurn(() => {
    if (isCancelled) return;
    reminder = new Reminder(runtime, [Math.max(0, next - runtime.wall()) + toleranceMs], report);
  });
  return {
    cancel: () => {
      isCancelled = true;
      reminder?.cancel();
    },
  };
}
