/** Detects when a run, or the wait for its lock, lasts past the job's next due time. */

import { Reminder } from '../../events/reminder.ts';
import type { Runtime, Timer } from '../../runtime/runtime.ts';

/** Tolerated delay, such as from a deployment. `lockmesh jobs` uses the same value. */
const toleranceMs = 60_000;

/** Calls `report` a minute after the due time `next`, and then hourly. */
export function whileOverdue(runtime: Runtime, next: number, report: () => void): Timer {
  let reminder: Reminder | undefined;
  let isCanceled = false;
  // Defer the timer, so that a wait that finishes within this turn does not need one.
  runtime.endOfTurn(() => {
    if (isCanceled) return;
    reminder = new Reminder(runtime, [Math.max(0, next - runtime.wall()) + toleranceMs], report);
  });
  return {
    cancel: () => {
      isCanceled = true;
      reminder?.cancel();
    },
  };
}
