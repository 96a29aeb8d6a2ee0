/**
 * Makes a new process wait for the old process with the same id. This applies to members and to
 * peers on a shared HTTP server, which cannot wait for a port to become free. The voters refuse the
 * new process while they still receive messages from the old one.
 *
 *     starting ──refused as a duplicate──▶ waiting ──admitted──▶ succeeded
 *         └──admitted──▶ linked
 *
 * A core that has waited never gets a link, and must be replaced. It began its recovery (rule 7.3)
 * and read its high-water mark (rule 7.5) while the old process was still voting.
 */

import { oldProcessMsMax } from '../options/limits.ts';

export interface IdTakeoverEvents {
  onWait(): void;
  /** A voter no longer receives messages from the old process. Called once. */
  onSucceeded(): void;
}

export class IdTakeover {
  /** Earliest time for the next dial, on the monotonic clock. */
  dialsFromMs: number = Number.NEGATIVE_INFINITY;
  readonly #endsAtMs: number;
  readonly #pauseMs: number;
  readonly #events: IdTakeoverEvents;
  #state: 'starting' | 'waiting' | 'succeeded' | 'linked' = 'starting';

  constructor(nowMs: number, leaseMs: number, events: IdTakeoverEvents) {
    // Dial rarely, because a dial displaces the old process if its link happens to be down.
    this.#pauseMs = Math.min(1_000, leaseMs / 4);
    this.#endsAtMs = nowMs + oldProcessMsMax;
    this.#events = events;
  }

  get hasWaited(): boolean {
    return this.#state === 'waiting' || this.#state === 'succeeded';
  }

  /** Records a refusal as a duplicate. Returns whether this process may keep waiting. */
  onDuplicate(nowMs: number): boolean {
    if (this.#state === 'starting') {
      this.#state = 'waiting';
      this.#events.onWait();
    }
    if (!this.isWaiting(nowMs)) return false;
    this.dialsFromMs = nowMs + this.#pauseMs;
    return true;
  }

  isWaiting(nowMs: number): boolean {
    return this.hasWaited && nowMs < this.#endsAtMs;
  }

  /** Records a successful handshake. Returns whether the current core may use the link. */
  onAdmitted(): boolean {
    if (this.#state === 'starting') this.#state = 'linked';
    if (this.#state === 'waiting') {
      this.#state = 'succeeded';
      this.#events.onSucceeded();
    }
    return this.#state === 'linked';
  }
}
