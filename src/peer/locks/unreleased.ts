/**
 * Finds the locks that no code can release any more, because their lock objects were
 * garbage-collected. The protected work may still run, so each lock stays held.
 *
 *     granted ──first look──▶ new ──second look──▶ watched ──collected──▶ warning
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import { unreleasedWarning, type Warner } from '../events/warnings.ts';
import type { Collector, Timer } from '../runtime/runtime.ts';
import { describePlace } from './call-site.ts';
import type { Claims } from './lock-manager.ts';

/** From one look to the next. */
const intervalMs = 10_000;

export class Unreleased {
  readonly #claims: Claims;
  readonly #collector: Collector;
  readonly #warner: Warner;
  readonly #timer: Timer;

  constructor(claims: Claims, collector: Collector, warner: Warner) {
    this.#claims = claims;
    this.#collector = collector;
    this.#warner = warner;
    this.#timer = collector.repeat(intervalMs, () => this.#look());
  }

  close(): void {
    this.#timer.cancel();
  }

  #look(): void {
    this.#claims.letGoOfLongHeld(({ claim, lock, place }) => {
      // The stack itself may lead to the lock object.
      const where = place && describePlace(place);
      return this.#collector.watch(lock, () => this.#onCollected(claim, where));
    });
  }

  #onCollected(claim: ClaimId, where: string | null): void {
    const lock = this.#claims.heldFor(claim);
    if (lock?.isOfCaller !== true) return;
    this.#warner.warnSeldom(unreleasedWarning(lock.names, where), where ?? '');
    this.#claims.recordsPlaces = true;
  }
}
