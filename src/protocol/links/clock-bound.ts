/**
 * Detects hybrid clocks that are too far ahead (rule 2.1). The bound is `maxClockAhead` past this
 * machine's wall clock. If more than half of the voters have exceeded that, the bound is measured
 * from the clock value that they have reached. A single broken clock therefore cannot drag other
 * peers along, however often it jumps.
 */

import { aheadMs, greater, noStamp, stampAfter, stampAt } from '../model/clock.ts';
import type { PeerId, Stamp, WallMs } from '../model/ids.ts';
import type { CoreOptions } from '../model/options.ts';
import type { ClockAhead } from '../model/output.ts';
import type { VoterSet } from '../model/voter-set.ts';

/** The hybrid clocks at the two ends of a link, and this machine's wall clock. */
interface ClocksSeen {
  readonly peer: PeerId;
  readonly theirs: Stamp;
  readonly ours: Stamp;
  readonly wall: WallMs;
}

export class ClockBound {
  readonly #options: CoreOptions;
  readonly #voters: VoterSet;
  /** The clock value in each voter's latest frame, even if that frame closed the link. */
  readonly #latestClocks = new Map<PeerId, Stamp>();

  constructor(options: CoreOptions, voters: VoterSet) {
    this.#voters = voters;
    this.#options = options;
  }

  /**
   * Returns a `clock-ahead` output if the sender's hybrid clock or this peer's own is too far
   * ahead. This peer's clock is reported only if the clocks of N − q + 1 voters are within the
   * bound, because no token beyond the bound can then have been granted (rule 7.6).
   */
  check({ peer, theirs, ours, wall }: ClocksSeen): ClockAhead | undefined {
    const { id, maxClockAheadMs } = this.#options;
    const wallBound = stampAfter(stampAt(wall), maxClockAheadMs);
    if (greater(theirs, ours) <= wallBound) return undefined;
    const reached = this.#majorityClock(ours);
    const bound = reached > wallBound ? stampAfter(reached, maxClockAheadMs) : wallBound;
    if (theirs > bound) return { type: 'clock-ahead', peer, aheadMs: aheadMs(theirs, wall) };
    if (ours <= bound) return undefined;
    const isWithin = (voter: PeerId): boolean =>
      (this.#latestClocks.get(voter) ?? Infinity) <= bound;
    if (!this.#voters.inForce.intersectsEveryQuorum(isWithin)) return undefined;
    return { type: 'clock-ahead', peer: id, aheadMs: aheadMs(ours, wall) };
  }

  /**
   * Records a voter's clock. Call it before `check`, since the sender counts toward the majority.
   */
  remember(voter: PeerId, clock: Stamp): void {
    if (!this.#voters.has(voter)) return;
    if (this.#latestClocks.set(voter, clock).size <= this.#voters.all.length) return;
    for (const peer of this.#latestClocks.keys())
      if (!this.#voters.has(peer)) this.#latestClocks.delete(peer);
  }

  /** Returns the greatest clock value that more than half of the voters have reached. */
  #majorityClock(ours: Stamp): Stamp {
    const { id } = this.#options;
    const { voters } = this.#voters.inForce;
    const clocks = voters.map(
      (voter) => (voter === id ? ours : this.#latestClocks.get(voter)) ?? noStamp,
    );
    return clocks.sort((a, b) => b - a)[Math.floor(voters.length / 2)] ?? noStamp;
  }
}
