/**
 * Limits random wall clock jumps, so that any subset of them satisfies the protocol's assumptions
 * (protocol section 1).
 *
 * Without state files, clocks stay within a lease of each other and are never set back. With state
 * files, they stay within `maxClockAhead` (1 h), because peers refuse a greater difference.
 */

import type { Stream } from '../world/random.ts';
import type { PlanMesh } from './fault.ts';

/** Maximum clock skew with state files: `maxClockAhead`, minus a margin for other clock errors. */
const skewMaxMs = 3_570_000;

/** Size of the one-hour jump, minus a margin for other clock errors. */
const hourMs = 3_480_000;

export class WallClocks {
  readonly #mesh: PlanMesh;
  readonly mayGoBack: boolean;
  /** Each host's minimum and maximum offset from true time, over all subsets of its jumps. */
  readonly #least: number[];
  readonly #most: number[];

  /** @param mayGoBack whether clocks may be set back; ignored without state files */
  constructor(mesh: PlanMesh, mayGoBack: boolean) {
    this.#mesh = mesh;
    this.mayGoBack = mayGoBack && mesh.hasDisk;
    this.#least = mesh.clocks.map(({ offsetMs }) => offsetMs);
    this.#most = [...this.#least];
  }

  /** Draws and records a jump that satisfies the assumptions, or returns `null` if none does. */
  jump(host: number, random: Stream, accepts: (ms: number) => boolean = () => true): number | null {
    const { leaseMs, hasDisk } = this.#mesh;
    const sizes = hasDisk
      ? [random.between(1, leaseMs), 2 * leaseMs, 90_000, hourMs]
      : [random.between(1, leaseMs), random.between(1, 1 + (leaseMs >> 2))];
    const jumps = random.shuffled(sizes).flatMap((ms) => random.shuffled([-ms, ms]));
    return jumps.find((ms) => accepts(ms) && this.tryJump(host, ms)) ?? null;
  }

  /** Records a jump of a host's clock and returns `true`, unless it violates the assumptions. */
  tryJump(host: number, ms: number): boolean {
    if (ms < 0 && !this.mayGoBack) return false;
    const least = (this.#least[host] ?? 0) + Math.min(ms, 0);
    const most = (this.#most[host] ?? 0) + Math.max(ms, 0);
    const allowedMs = this.#mesh.hasDisk ? skewMaxMs : this.#mesh.leaseMs - 1;
    const lowest = Math.min(0, least, ...this.#least);
    const highest = Math.max(0, most, ...this.#most);
    if (highest - lowest > allowedMs) return false;
    this.#least[host] = least;
    this.#most[host] = most;
    return true;
  }
}
