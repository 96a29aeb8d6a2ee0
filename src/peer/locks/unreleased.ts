/**
 * Warns about locks that can never be released because their lock objects were garbage-collected.
 * Such a lock stays held, because the work that it protects may still be running.
 *
 *     granted ──first scan──▶ new ──second scan──▶ watched ──collected──▶ warning
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import { unreleasedWarning } from '../events/warnings.ts';
import type { Collector, Timer } from '../runtime/runtime.ts';
import { describeCallSite } from './call-site.ts';
import type { Calls } from './calls.ts';
import { type Grant, HeldLock } from './held-lock.ts';

const scanIntervalMs = 10_000;

/** Starts the periodic scan. A lock is watched from its second scan, so brief locks add no cost. */
export function watchUnreleased(calls: Calls, collector: Collector): Timer {
  const { context, held } = calls.grants;
  // Capture only the id, because the grant's listeners may reference the lock object.
  const warnOf = (id: ClaimId, where: string | null) => (): void => {
    const grant = held.get(id);
    if (grant?.needsCallerRelease !== true) return;
    context.warnings.warnThrottled(unreleasedWarning(grant.names, where), where ?? '');
    calls.recordsCallSites = true;
  };
  /** Drops all of this peer's strong references to the caller's lock object. */
  const watch = (grant: Grant): void => {
    const where = grant.callSite && describeCallSite(grant.callSite);
    // The call site's stack trace may reference the lock object.
    grant.callSite = null;
    const original = collector.watch(grant.lock(), warnOf(grant.id, where));
    grant.lock = () => original() ?? new HeldLock(grant);
  };
  return collector.repeat(scanIntervalMs, () => {
    for (const grant of held.valuesFromLast()) {
      // The remaining locks are older, so earlier scans have handled them.
      if (++grant.scans > 2) break;
      if (grant.scans === 2 && grant.needsCallerRelease) watch(grant);
    }
  });
}
