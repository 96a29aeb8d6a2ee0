/** Detects a program that retries in microtasks for ever, so that no virtual time passes. */

import { type CallSite, callSite } from '../call-site.ts';

/** More calls at one instant mean an endless loop, because no peer may have so many claims. */
export const asksAtOnceMax: number = 250_000;

/** The limit for calls that are refused at once, as by a closed peer. A retry cannot help. */
export const refusalsAtOnceMax: number = 20_000;

/** The most stack frames between this file and the calling program. */
const framesMax = 20;

/** A call: the name of its node, and whether it is refused at once. */
export interface Ask {
  readonly name: string;
  readonly isRefused: boolean;
}

export class Asks {
  /** Called when an endless loop is detected. */
  onEndlessLoop: (name: string, count: number, site: CallSite) => void = () => {};
  /** The kernel's task count at the first of the counted calls. */
  #taskCount = 0;
  #asked = 0;
  #refused = 0;

  /**
   * Counts a call of a program.
   *
   * @param taskCount the kernel's task count, which does not change during an endless loop
   * @returns a promise that never settles if a limit is exceeded; this stops the loop
   */
  note({ name, isRefused }: Ask, taskCount: number): Promise<never> | undefined {
    if (taskCount !== this.#taskCount) {
      this.#taskCount = taskCount;
      this.#asked = 0;
      this.#refused = 0;
    }
    const count = isRefused ? ++this.#refused : ++this.#asked;
    const most = isRefused ? refusalsAtOnceMax : asksAtOnceMax;
    if (count <= most) return undefined;
    this.onEndlessLoop(name, most, callSite(framesMax));
    return new Promise(() => {});
  }
}
