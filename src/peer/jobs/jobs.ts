/**
 * Decides which call runs a fire (section 15). Each call takes the lock of the job's record for a
 * moment. The winner writes its run before the work starts.
 *
 *     lock ─▶ read ──the fire is new──▶ take the run's locks ─▶ write ─▶ unlock ─▶ work
 *               └──it has run──▶ unlock
 */

import { Table } from '../../protocol/collections/table.ts';
import { sharedOnly } from '../../protocol/model/resources.ts';
import { LockLostError, NoQuorumError } from '../api/errors.ts';
import type { Pauses } from '../events/pauses.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import { CallTally } from './call-tally.ts';
import { aheadMsMax } from './fire.ts';
import { type FireOfJob, JobCall } from './job-call.ts';
import { futureWarning, overlapWarning, ownClockWarning, tooOldWarning } from './job-warnings.ts';
import { contentOfLastRun, type LastRun, type RunOutcome } from './last-run.ts';
import { claimOn, type RecordAccess, type RecordHost } from './record-access.ts';
import { recordName } from './record-names.ts';
import { RunLock } from './run-lock.ts';

export interface JobsHost extends RecordHost {
  readonly records: RecordAccess;
  readonly pauses: Pauses;
}

/** A fire that this peer has won. */
export interface Run {
  readonly lock: HeldLock;
  /** Call this once, when the work has ended. */
  end(outcome: RunOutcome): void;
}

/** `busy`: the fire has no time, and another peer still runs an earlier one. */
type Decision = Run | null | 'busy';

/** The lock of a peer that has crashed ends within so many leases. */
const waitLeases = 1.25;

/** How often a call begins again after it has lost a lock, or has missed a quorum in between. */
const attemptsMax = 5;

/** So much of a text is shown as the last fire. */
const shownTextMax = 100;

export class Jobs {
  readonly #host: JobsHost;
  /** By the name of the job, because a program may make its singleton anew for each fire. */
  readonly #tallies = new Table<string, CallTally>();
  /** The runs of this peer that have no time share one lock for each job (rules 15.8, 15.10). */
  readonly #untimed = new Map<string, RunLock>();

  constructor(host: JobsHost) {
    this.#host = host;
  }

  /** @returns `null` if this call must not run the fire */
  async begin(of: FireOfJob): Promise<Run | null> {
    const { pauses, records, runtime, warner } = this.#host;
    const { fire, job } = of;
    const wall = Math.floor(runtime.wall());
    const aheadMs =
      fire.kind !== 'untimed' && typeof fire.value === 'number' ? fire.value - wall : 0;
    if (aheadMs > aheadMsMax) warner.warnSeldom(futureWarning(job.name, aheadMs), job.name);
    const call = new JobCall(of, { records, pauses, wall, tally: this.#tallyOf(job.name) });
    const decision = await this.#attempt(call, false);
    return decision === 'busy' ? call.whileWaiting(() => this.#afterOtherRun(call)) : decision;
  }

  /** Begins again whenever no other peer runs a fire without a time (rule 15.10). */
  async #afterOtherRun(call: JobCall): Promise<Run | null> {
    const { manager, mesh, runtime } = this.#host;
    const claim = claimOn(recordName('run', call.job.name), call.job.name);
    const wait = { ...claim, resources: sharedOnly(claim.resources), hasWaited: true };
    const deadline = runtime.monotonic() + waitLeases * mesh.options.leaseMs;
    while (runtime.monotonic() < deadline) {
      const timeoutMs = Math.max(1, Math.ceil(deadline - runtime.monotonic()));
      const lock = await manager.obtain({ ...wait, timeoutMs }, true);
      void lock?.release();
      const decision = await this.#attempt(call, true);
      if (decision !== 'busy') return decision;
    }
    return call.isOvertaken ? null : this.#skip(call, 'overlap');
  }

  async #attempt(call: JobCall, hasBegun: boolean): Promise<Decision> {
    for (let attempt = 1; ; attempt++) {
      const lock = await this.#lockRecord(call, hasBegun || attempt > 1);
      try {
        return await this.#decide(call, lock);
      } catch (error) {
        const mayPass = error instanceof LockLostError || error instanceof NoQuorumError;
        if (!mayPass || attempt === attemptsMax) throw error;
      } finally {
        void lock.release();
      }
    }
  }

  /** Waits for a holder, also for one that has crashed. Waits at most a lease for a quorum. */
  async #lockRecord({ job, recordName }: JobCall, isAgain: boolean): Promise<HeldLock> {
    const { manager, mesh } = this.#host;
    const request = { ...claimOn(recordName, job.name), timeoutMs: mesh.options.leaseMs };
    let lock = await manager.obtain({ ...request, hasWaited: isAgain }, true);
    while (lock === null) lock = await manager.obtain({ ...request, hasWaited: true }, true);
    return lock;
  }

  async #decide(call: JobCall, recordLock: HeldLock): Promise<Decision> {
    const { records } = this.#host;
    const { hasOldPeer, outcome, record } = await records.read(recordLock, call.recordName);
    const verdict = call.judge(record);
    if (verdict === 'too-old') return this.#skip(call, verdict);
    if (verdict === 'matched') this.#warnOfOwnClock(call);
    if (verdict !== 'new') return null;
    const write = async (): Promise<void> => {
      if (outcome === 'old-voters') return;
      const content = call.contentFor(record, recordLock.token);
      const written = await records.write(recordLock, call.recordName, content);
      if (written.outcome !== 'ok') throw records.noQuorumError(recordLock, 'a voter has left');
      call.onWritten();
    };
    const isUntimed = call.fire.kind === 'untimed';
    const needsNoLock = isUntimed && !hasOldPeer && !call.job.overlap;
    const ofFire = needsNoLock ? undefined : await this.#lockFire(call, hasOldPeer);
    if (ofFire === null) {
      // An older peer has run the fire, and its lock will end.
      if (hasOldPeer && !isUntimed) await write();
      return isUntimed && !hasOldPeer ? 'busy' : null;
    }
    const locks = ofFire ? [ofFire] : [];
    try {
      const main = ofFire && call.job.overlap ? ofFire : await this.#lockJob(call);
      if (main !== null && main !== ofFire) locks.push(main);
      await write();
      for (const { lock } of locks) lock.throwIfLost();
      if (hasOldPeer) ofFire?.rememberFor(call.job.rememberMs);
      return main === null ? this.#skip(call, 'overlap') : this.#start(call, main, locks.splice(0));
    } finally {
      for (const lock of locks) lock.end();
    }
  }

  /** Takes the lock of the fire; `null` if another peer holds it. */
  async #lockFire(call: JobCall, hasOldPeer: boolean): Promise<RunLock | null> {
    const { fire, job, lockName } = call;
    if (fire.kind !== 'untimed') return this.#try(lockName, lockName);
    const name = hasOldPeer ? lockName : recordName('run', job.name);
    const last = this.#untimed.get(name);
    if (last?.lock.held) return last.begin();
    const next = await this.#try(name, lockName, () => {
      if (this.#untimed.get(name)?.lock.held === false) this.#untimed.delete(name);
    });
    if (next !== null) this.#untimed.set(name, next);
    return next;
  }

  /** Rule 15.6. */
  #lockJob({ job, lockName }: JobCall): Promise<RunLock | null> {
    return this.#try(recordName('running', job.name), lockName);
  }

  /** A draining peer still serves the claim, because its call has begun. */
  async #try(name: string, shownAs: string, onOver?: () => void): Promise<RunLock | null> {
    const { manager, runtime } = this.#host;
    const request = { ...claimOn(name, shownAs), patience: 'try', hasWaited: true } as const;
    const lock = await manager.obtain(request, true);
    return lock && new RunLock(runtime, lock, onOver).begin();
  }

  /** Rule 15.7. */
  #start({ fire, intervalMs, job }: JobCall, { lock }: RunLock, locks: readonly RunLock[]): Run {
    const { options, records, runtime } = this.#host;
    const value = fire.kind === 'untimed' ? null : fire.value;
    const run: LastRun = {
      peer: options.id,
      fire: fire.kind === 'text' ? `${value}`.slice(0, shownTextMax) : value,
      startedAt: Math.floor(runtime.wall()),
      end: null,
      lock: lock.resources[0]?.name ?? '',
      intervalMs,
    };
    const name = recordName('last', job.name);
    const startedMs = runtime.monotonic();
    records.send(lock, name, contentOfLastRun(run));
    const end = (outcome: RunOutcome): void => {
      const afterMs = Math.round(runtime.monotonic() - startedMs);
      records.send(lock, name, contentOfLastRun({ ...run, end: { outcome, afterMs } }));
      for (const each of locks) each.end();
      runtime.meter?.onFire(job.name, outcome);
    };
    return { lock, end };
  }

  #skip({ fire, job }: JobCall, reason: 'overlap' | 'too-old'): null {
    const { runtime, warner } = this.#host;
    const warning = (reason === 'overlap' ? overlapWarning : tooOldWarning)(job.name, fire);
    warner.warnSeldom(warning, `${reason} ${job.name}`);
    runtime.meter?.onFire(job.name, reason);
    return null;
  }

  #warnOfOwnClock({ job }: JobCall): void {
    const tally = this.#tallyOf(job.name);
    if (!tally.hasWarned) this.#host.warner.warn(ownClockWarning(job.name));
    tally.hasWarned = true;
  }

  /** Forgets the job that was called longest ago, if there are too many. */
  #tallyOf(job: string): CallTally {
    const tally = this.#tallies.delete(job) ?? new CallTally();
    this.#tallies.set(job, tally);
    this.#tallies.keepNewest(this.#host.options.limits.recordsMax);
    return tally;
  }
}
