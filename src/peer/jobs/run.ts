/** A fire that this peer has won. It reports its start and its end as the last run (rule 15.7). */

import type { HeldLock } from '../locks/held-lock.ts';
import type { JobCall } from './job-call.ts';
import { lateWarning } from './job-warnings.ts';
import { contentOfLastRun, type LastRun, type RunOutcome } from './last-run.ts';
import type { JobsHost } from './record-access.ts';
import { recordName } from './record-names.ts';

export interface Run {
  readonly lock: HeldLock;
  /** Call this once, when the work has ended. */
  end(outcome: RunOutcome): void;
}

/** So much of a text is shown as the last fire. */
const shownTextMax = 100;

/** Runs without a time share a lock. The end of an earlier run must not replace a later run. */
const latestRuns = new WeakMap<HeldLock, LastRun>();

export function startRun(
  { mesh, options, records, runtime, warner }: JobsHost,
  { fire, intervalMs, job, start }: JobCall,
  { lock, end: endLocks }: { readonly lock: HeldLock; end(): void },
): Run {
  const value = fire.kind === 'untimed' ? null : fire.value;
  const run: LastRun = {
    peer: options.id,
    fire: fire.kind === 'text' ? `${value}`.slice(0, shownTextMax) : value,
    startedAt: Math.floor(runtime.wall()),
    end: null,
    lock: lock.grant.resources[0]?.name ?? '',
    intervalMs,
  };
  const name = recordName('last', job.name);
  const startedMs = runtime.monotonic();
  const lateMs = Math.round(startedMs - start.at);
  if (lateMs > mesh.options.leaseMs) warner.warnSeldom(lateWarning(job.name, fire, lateMs));
  latestRuns.set(lock, run);
  records.send(lock, name, contentOfLastRun(run));
  const end = (outcome: RunOutcome): void => {
    const afterMs = Math.round(runtime.monotonic() - startedMs);
    if (latestRuns.get(lock) === run)
      records.send(lock, name, contentOfLastRun({ ...run, end: { outcome, afterMs } }));
    endLocks();
    runtime.meter?.onFire(job.name, outcome);
  };
  return { lock, end };
}
