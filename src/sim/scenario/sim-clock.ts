/** Implements `node.clock`, which lets a scenario read and change a node's clocks. */

import { numberOf } from '../input/argument-checks.ts';
import { driftOf } from '../options/resolve-sim.ts';
import type { RunState } from '../state/run-state.ts';
import type { Host } from '../world/host.ts';

const yearMs = 366 * 86_400_000;

/** The wall clock and the monotonic clock of one node. */
export class SimClock {
  readonly #runState: RunState;
  readonly #host: Host;
  readonly #index: number;

  /** @internal */
  constructor(runState: RunState, host: Host, index: number) {
    this.#runState = runState;
    this.#host = host;
    this.#index = index;
  }

  /** The current wall clock time, in milliseconds since the Unix epoch. */
  get wall(): number {
    return this.#host.machine.wallMs();
  }

  /** The current monotonic clock time, in milliseconds. */
  get monotonic(): number {
    return this.#host.machine.monotonicMs();
  }

  /**
   * Steps the wall clock forward or backward, as an operator or a time service would.
   *
   * @param ms the change in milliseconds; a negative value sets the clock back
   * @throws `TypeError` for an invalid duration
   */
  jump(ms: number): void {
    const bounds = { what: 'the offset', least: -yearMs, most: yearMs };
    numberOf(`set the clock of ${this.#host.name}`, ms, bounds);
    this.#runState.begin({ do: 'jump', host: this.#index, ms });
  }

  /**
   * Changes the rate of the monotonic clock. If the clock rates of two nodes differ by more than
   * the peers' `maxClockDrift` (1% by default), both nodes may hold the same lock at the same time.
   *
   * @param ppm the drift in parts per million; positive is fast, negative is slow
   * @throws `TypeError` for an invalid rate
   */
  drift(ppm: number): void {
    driftOf(`set the clock of ${this.#host.name}`, ppm, 'the drift');
    this.#runState.begin({ do: 'drift', host: this.#index, ppm });
  }

  /**
   * Stops the monotonic clock. The process continues to run, but its timers do not fire. For the
   * rest of the run, the simulator stops checking mutual exclusion, which needs working clocks.
   */
  freeze(): void {
    this.#runState.assumptions.noteFrozen();
    this.#host.machine.clock.freeze(this.#runState.world.kernel.nowUs, this);
    this.#host.process.onClockChange();
  }

  /**
   * Undoes `freeze()`. The clock continues from where it stopped. If the node is suspended, the
   * clock stays stopped until the node resumes.
   */
  thaw(): void {
    this.#host.machine.clock.thaw(this.#runState.world.kernel.nowUs, this);
    this.#host.process.onClockChange();
  }
}
