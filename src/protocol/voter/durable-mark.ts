/**
 * The high-water mark of tokens that a state file covers (rule 7.5). A vote is sent only once a
 * durable mark covers its token. Marks are written ahead in blocks, so few votes wait for the disk.
 */

import { greater, noStamp, stampAfter } from '../model/clock.ts';
import type { Stamp } from '../model/ids.ts';

/** How far ahead of a token a mark is written, in milliseconds of the hybrid clock. */
const blockMs = 1_000;

/** Plain data. */
export interface DurableMarkSnapshot {
  readonly durable: Stamp | null;
  readonly asked: Stamp;
  readonly floor: Stamp;
}

export class DurableMark {
  /** Tokens up to here are covered; `null` if there is no state file. */
  #durable: Stamp | null;
  /** The greatest mark that should be made durable. */
  asked: Stamp;
  /** The floor after recovery: no further mark is below it. */
  #floor: Stamp = noStamp;

  constructor(durable: Stamp | null) {
    this.#durable = durable;
    this.asked = durable ?? noStamp;
  }

  /**
   * Sets the floor after recovery. If the clock was set back, the next mark replaces a greater
   * mark, so it must also cover the clocks of the other voters (rule 7.6).
   */
  startFrom(floor: Stamp): void {
    this.#floor = floor;
  }

  /** Asks for a new mark if the token is near the last, so that the write ends in time. */
  askFor(token: Stamp): void {
    if (this.#durable === null || stampAfter(token, blockMs / 2) <= this.asked) return;
    this.asked = stampAfter(greater(token, this.#floor), blockMs);
  }

  /** Whether a vote for `token` may be sent. */
  covers(token: Stamp): boolean {
    return this.#durable === null || token <= this.#durable;
  }

  /** Returns whether the durable mark has increased. */
  raise(mark: Stamp): boolean {
    if (this.#durable === null || mark <= this.#durable) return false;
    this.#durable = mark;
    this.asked = greater(this.asked, mark);
    return true;
  }

  snapshot(): DurableMarkSnapshot {
    return { durable: this.#durable, asked: this.asked, floor: this.#floor };
  }

  restore({ durable, asked, floor }: DurableMarkSnapshot): void {
    this.#floor = floor;
    this.#durable = durable;
    this.asked = asked;
  }
}
