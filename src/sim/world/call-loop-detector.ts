/** Detects a program that retries forever in microtasks, which stops virtual time. */

import { type CallSite, callSite } from '../call-sites/call-site.ts';

/**
 * Maximum number of calls within one task. A higher count indicates an infinite loop, because no
 * peer may have that many claims.
 */
export const callsPerTaskMax: number = 250_000;

/**
 * Maximum number of calls within one task that are rejected immediately, for example by a closed
 * peer. Retrying such a call cannot succeed.
 */
export const refusalsPerTaskMax: number = 20_000;

/** Maximum number of stack frames between this file and the calling program. */
const framesMax = 20;

/** An API call: the name of its node, and whether the peer rejects it immediately. */
export interface ApiCall {
  readonly name: string;
  readonly isRefused: boolean;
}

export class CallLoopDetector {
  /** Called when an infinite loop is detected. */
  onEndlessLoop: (name: string, count: number, site: CallSite) => void = () => {};
  /** The kernel's task count at the first of the counted calls. */
  #taskCount = 0;
  #callCount = 0;
  #refused = 0;

  /**
   * Counts an API call that a program has made.
   *
   * @param taskCount the kernel's task count, which does not change during an infinite loop
   * @returns if a limit is exceeded, a promise that never settles, which stops the loop
   */
  note({ name, isRefused }: ApiCall, taskCount: number): Promise<never> | undefined {
    if (taskCount !== this.#taskCount) {
      this.#taskCount = taskCount;
      this.#callCount = 0;
      this.#refused = 0;
    }
    const count = isRefused ? ++this.#refused : ++this.#callCount;
    const most = isRefused ? refusalsPerTaskMax : callsPerTaskMax;
    if (count <= most) return undefined;
    this.onEndlessLoop(name, most, callSite(framesMax));
    return new Promise(() => {});
  }
}
