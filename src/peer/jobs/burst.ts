/**
 * Many jobs that are due together. Each voter begins with its own share of them, and looks at the
 * others afterwards. Most have run by then, so the instances do not compete for them (rule 15.11).
 */

import { hashOfText } from '../../protocol/model/hash.ts';
import { wait } from '../runtime/wait.ts';
import type { RecordHost } from './record-access.ts';

/** So many undecided calls are a burst. */
export const burstSize = 16;

const checkEveryMs = 25;

const waitMsMax = 2_000;

export class Burst {
  readonly #host: RecordHost;
  #names: string[] = [];
  #end: Promise<void> | undefined;

  constructor(host: RecordHost) {
    this.#host = host;
  }

  /** Resolves when a call for the record with this name should begin. */
  turnOf(name: string): Promise<void> {
    const { core, options } = this.#host;
    const voters = core.driver.parts.node.voters.votersOf(name);
    const isOwn = voters[(hashOfText(name) >>> 0) % voters.length] === options.id;
    if (!isOwn) this.#end ??= this.#untilUnlocked();
    if (this.#end) this.#names.push(name);
    return (!isOwn && this.#end) || Promise.resolve();
  }

  /** A crashed holder keeps its locks for a lease, so this waits at most 1 ms for each job. */
  async #untilUnlocked(): Promise<void> {
    const { core, life, runtime } = this.#host;
    for (let ms = checkEveryMs; life.state === 'open'; ms += checkEveryMs) {
      await wait({ runtime, ms: checkEveryMs });
      // Counts the checks and not the clock, so that a busy peer waits longer.
      if (ms > Math.min(this.#names.length, waitMsMax)) break;
      const { queues } = core.driver.parts.node.tables;
      if (!this.#names.some((name) => queues.has(name))) break;
    }
    [this.#names, this.#end] = [[], undefined];
  }
}
