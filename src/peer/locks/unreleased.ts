/**
 * Finds the locks that no code can release any more, because their lock objects were
 * garbage-collected. The protected work may still run, so each lock stays held.
 *
 *     granted ──first scan──▶ new ──second scan──▶ watched ──collected──▶ warning
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import { unreleasedWarning, type Warner } from '../events/warnings.ts';
import type { Collector, Timer } from '../runtime/runtime.ts';
import { describeCallSite } from './call-site.ts';
import type { HeldLock } from './held-lock.ts';
import type { LockManager } from './lock-manager.ts';

const scanIntervalMs = 10_000;

export class Unreleased {
  readonly #manager: LockManager;
  readonly #collector: Collector;
  readonly #warner: Warner;
  readonly #timer: Timer;

  constructor(manager: LockManager, collector: Collector, warner: Warner) {
    this.#manager = manager;
    this.#collector = collector;
    this.#warner = warner;
    this.#timer = collector.repeat(scanIntervalMs, () => this.#scan());
  }

  close(): void {
    this.#timer.cancel();
  }

  /** Watches the locks that the last scan found, too. A lock that is held briefly costs nothing. */
  #scan(): void {
    for (const lock of this.#manager.held.valuesFromLast()) {
      const scans = lock.countScan();
      // The remaining locks are older, so earlier scans have handled them.
      if (scans > 2) break;
      if (scans === 2 && lock.isOfCaller) this.#watch(lock.id, lock);
    }
  }

  /** Drops all references of this peer to the caller's lock object. */
  #watch(claim: ClaimId, lock: HeldLock): void {
    const { callSites, held } = this.#manager;
    const callSite = callSites?.get(claim);
    const where = callSite === undefined ? null : describeCallSite(callSite);
    // The stack of the call site may refer to the lock object.
    callSites?.delete(claim);
    const original = this.#collector.watch(lock, () => this.#onCollected(claim, where));
    held.set(claim, lock.standIn(original));
  }

  #onCollected(claim: ClaimId, where: string | null): void {
    const lock = this.#manager.held.get(claim);
    if (lock?.isOfCaller !== true) return;
    this.#warner.warnSeldom(unreleasedWarning(lock.names, where), where ?? '');
    this.#manager.callSites ??= new Map();
  }
}
