/**
 * Knows until when a different mesh may have started runs of which this mesh has no record
 * (rule 15.8). That happens if a deploy changes the secret, for example: a new peer waits while the
 * old mesh runs a job, and the old mesh's records end with it.
 */

import type { BootstrappedMesh } from '../../../protocol/discovery/report.ts';
import type { Runtime } from '../../runtime/runtime.ts';

type Clocks = Pick<Runtime, 'monotonic' | 'wall'>;

export const unknownRunCause: string =
  'it was due while other instances refused this one, for example because of a different secret ' +
  'or lockmesh version, and they may have run it.';

/** All times are on the monotonic clock, so that a clock correction cannot suspend the jobs. */
export class UnknownRuns {
  readonly #clocks: Clocks;
  #hasQuorum = false;
  /** Whether this peer has met an incompatible peer since it last had a quorum. */
  #isExcluded = false;
  /** When the current mesh was bootstrapped. Fixed voters do not know. */
  #formedAt = Infinity;
  #until = -Infinity;

  constructor(clocks: Clocks) {
    this.#clocks = clocks;
  }

  /** A run that was due before this time may have started without a record. */
  get until(): number {
    if (!this.#isExcluded) return this.#until;
    // A mesh that was already running has its own records of everything since its bootstrap.
    return Math.max(this.#until, Math.min(this.#formedAt, this.#clocks.monotonic()));
  }

  /** `until` on the wall clock. */
  get untilWall(): number {
    return this.#clocks.wall() - (this.#clocks.monotonic() - this.until);
  }

  /** Notes a peer that cannot link with this one, because its secret or version differs. */
  onIncompatible(): void {
    if (!this.#hasQuorum) this.#isExcluded = true;
  }

  /** @param mesh `null` if the peer has resigned */
  onMesh(mesh: BootstrappedMesh | null): void {
    const ageMs = this.#clocks.wall() - (mesh?.foundedAt ?? Infinity);
    this.#formedAt = this.#clocks.monotonic() - ageMs;
  }

  onQuorum(isPresent: boolean): void {
    this.#hasQuorum = isPresent;
    if (!isPresent) return;
    this.#until = this.until;
    this.#isExcluded = false;
  }
}
