/**
 * The `start-window` check: no peer has more than 64 runs that are recorded but have not started
 * (rule 15.37). It sees only record writes, claims and calls of the work, and not the peer's gate.
 *
 * A run counts from its write until it starts, or until the peer no longer has the lock under which
 * it wrote. A singleton releases that lock in the same call that starts its work.
 */

import type { LastRun } from '../../../src/peer/jobs/records/last-run.ts';
import { prefixOf, recordName } from '../../../src/peer/jobs/records/record-names.ts';
import type { ClaimId } from '../../../src/protocol/model/ids.ts';
import type { WriteRecord } from '../../../src/protocol/model/input.ts';
import type { Host } from '../../../src/sim/world/host.ts';
import type { CoreView } from '../../support/mesh-model/core-view.ts';
import { modelOf } from '../../support/rule-checks/run-checks.ts';
import { reach } from './job-terms.ts';
import type { JudgedRun } from './judged-run.ts';

export const unstartedMax = 64;

/** The claim of each unstarted run, by record name. */
type Unstarted = Map<string, ClaimId>;

export function checkStartWindow(run: JudgedRun): void {
  const windows = new Map<Host, { core: CoreView; unstarted: Unstarted }>();
  const unstartedOf = (core: CoreView): Unstarted => {
    const { host } = core;
    const known = windows.get(host);
    if (known?.core === core) return known.unstarted;
    if (known === undefined) {
      onAttempt(host, (job) => windows.get(host)?.unstarted.delete(recordName('last', job)));
    }
    // A new core receives the pending writes again (rule 13.17).
    const unstarted: Unstarted = new Map();
    windows.set(host, { core, unstarted });
    return unstarted;
  };
  modelOf(run.sim).recording.push((core, call) => {
    if (call.type !== 'write' || !recordsRun(call)) return;
    const unstarted = unstartedOf(core).set(call.name, call.claim);
    for (const [name, claim] of unstarted) if (!core.claims.has(claim)) unstarted.delete(name);
    const { size } = unstarted;
    const what = `${core.host.name} has recorded ${size} runs that have not started`;
    run.check('start-window', size <= unstartedMax, what);
    reach(run.sim, 'a start window was full', size === unstartedMax);
  });
}

function recordsRun({ name, value }: WriteRecord): boolean {
  if (name.startsWith(prefixOf('job')) || name.startsWith(prefixOf('fire'))) return true;
  if (!name.startsWith(prefixOf('last'))) return false;
  const run: LastRun | null = JSON.parse(value);
  return run?.attempt !== undefined && run.end === null;
}

/** Calls `listener` just before the work of each schedule's attempt. */
function onAttempt(host: Host, listener: (job: string) => void): void {
  const inner = host.onAttempt;
  host.onAttempt = (attempt, work) => {
    listener(attempt.job);
    return inner(attempt, work);
  };
}
