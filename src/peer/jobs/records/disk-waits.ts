/** Limits how long jobs wait for a disk, because a disk fault must never stop them (rule 15.26). */

import type { Runtime } from '../../runtime/runtime.ts';
import { wait } from '../../runtime/wait.ts';

/** Maximum wait for one task. */
const waitMsMax = 1_000;

/** A wait consists of ticks, so that a blocked event loop does not look like a slow disk. */
const ticksMax = 10;

export class DiskWaits {
  /** Number of unfinished tasks that no job waits for anymore. */
  overdue = 0;
  /** Number of those that have outlasted a whole wait. */
  #stalled = 0;
  readonly #runtime: Runtime;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /**
   * Waits up to a second for a task that never rejects, and returns whether it has finished.
   *
   * @param maySkip whether to give up at once while an earlier task is stalled. That disk would
   * otherwise cost each window of runs another second (rule 15.37)
   */
  async wait(task: Promise<unknown>, maySkip = false): Promise<boolean> {
    const skips = maySkip && this.#stalled > 0;
    const tick = { runtime: this.#runtime, ms: skips ? 0 : waitMsMax / ticksMax };
    for (let ticks = skips ? 1 : ticksMax; ticks > 0; ticks--) {
      if (await wait<boolean>(tick, (resolve) => void task.then(() => resolve(true)))) return true;
    }
    // A skipped task shows no stall. If it counted, a steady load would never wait again.
    const count = (change: number): void => {
      this.overdue += change;
      if (!skips) this.#stalled += change;
    };
    count(1);
    void task.then(() => count(-1));
    return false;
  }
}

/** Handles a disk error that is harmless, or that a later call reports. */
export function ignore(): void {}
