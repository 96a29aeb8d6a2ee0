/**
 * Finds the locks that no code can release any more, because their lock objects were
 * garbage-collected. The protected work may still run, so each lock stays held.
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

/** Watches the locks that two scans have found. A lock that is held briefly costs nothing. */
export function watchUnreleased(calls: Calls, collector: Collector): Timer {
  const { context, held } = calls.grants;
  // This callback knows only the id. The grant's listeners may refer to the lock object.
  const warnOf = (id: ClaimId, where: string | null) => (): void => {
    const grant = held.get(id);
    if (grant?.isOfCaller !== true) return;
    context.warner.warnSeldom(unreleasedWarning(grant.names, where), where ?? '');
    calls.recordsCallSites = true;
  };
  /** Drops all references of this peer to the caller's lock object. */
  const watch = (grant: Grant): void => {
    const where = grant.callSite && describeCallSite(grant.callSite);
    // The stack of the call site may refer to the lock object.
    grant.callSite = null;
    const original = collector.watch(grant.lock(), warnOf(grant.id, where));
    grant.lock = () => original() ?? new HeldLock(grant);
  };
  return collector.repeat(scanIntervalMs, () => {
    for (const grant of held.valuesFromLast()) {
      // The remaining locks are older, so earlier scans have handled them.
      if (++grant.scans > 2) break;
      if (grant.scans === 2 && grant.isOfCaller) watch(grant);
    }
  });
}
