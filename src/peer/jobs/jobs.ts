/**
 * Decides which call runs a fire (section 15). One call takes the lock of the job's record for a
 * moment, and writes its run before the work starts. The other calls then read together.
 *
 *     try the lock ─▶ read ──the fire is new──▶ take the run's locks ─▶ write ─▶ unlock ─▶ work
 *        │             ▲
 *        │             └── wait for the lock ◀──the fire is new──┐
 *        └──busy──▶ wait for a shared lock ─▶ read ──────────────┴──it has run──▶ skip
 */

import { Table } from '../../protocol/collections/table.ts';
import type { Recorded } from '../../protocol/model/output.ts';
import type { StoredRecord } from '../../protocol/model/record.ts';
import { sharedOnly } from '../../protocol/model/resources.ts';
import { LockLostError, NoQuorumError, PeerClosedError } from '../api/errors.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import { Burst, burstSize } from './burst.ts';
import { CallTally } from './call-tally.ts';
import { aheadMsMax } from './fire.ts';
import { type FireOfJob, JobCall } from './job-call.ts';
import {
  futureWarning,
  noRoomError,
  ownClockWarning,
  type Skip,
  skippedWarning,
} from './job-warnings.ts';
import { claimOn, type JobsHost, withLock } from './record-access.ts';
import type { Taken } from './run.ts';
import { type Run, RunLocks, startRun } from './run.ts';

/** A text is the name of a lock that must end first. */
type Decision = Run | null | string;

/** The lock of a peer that has crashed ends within so many leases. */
const waitLeases = 1.25;

export class Jobs {
  readonly #host: JobsHost;
  readonly #locks: RunLocks;
  readonly #burst: Burst;
  /** By the name of the job, because a program may make its singleton anew for each fire. */
  readonly #tallies = new Table<string, CallTally>();
  /** The latest undecided call of this peer, by the name of its record. */
  readonly #latest = new Map<string, Promise<Decision>>();

  constructor(host: JobsHost) {
    this.#host = host;
    this.#locks = new RunLocks(host);
    this.#burst = new Burst(host);
  }

  /** @returns `null` if this call must not run the fire */
  begin(of: FireOfJob): Promise<Run | null> {
    return this.#host.calls.drain.include(this.#call(of));
  }

  async #call(of: FireOfJob): Promise<Run | null> {
    const { pauses, records, runtime, warner } = this.#host;
    const { fire, job } = of;
    const reading = fire.kind === 'untimed' && runtime.applicationWall?.();
    const wall = Math.floor(reading || runtime.wall());
    if (fire.kind !== 'untimed' && typeof fire.value === 'number') {
      if (fire.value > wall + aheadMsMax)
        warner.warnSeldom(futureWarning(job.name, fire), job.name);
    }
    const call = new JobCall(of, { records, pauses, wall, tally: this.#tallyOf(job.name) });
    const turn = this.#turnOf(call);
    const decided = turn ? this.#attemptAfter(turn, call) : this.#attempt(call, false);
    this.#latest.set(call.recordName, decided);
    let decision: Decision;
    try {
      decision = await decided;
    } finally {
      if (this.#latest.get(call.recordName) === decided) this.#latest.delete(call.recordName);
    }
    if (typeof decision !== 'string') return decision;
    return call.whileWaiting(() => this.#afterEndOf(decision, call));
  }

  /** What a call waits for. A tally needs the calls of its peer in their order. */
  #turnOf({ fire, recordName, start }: JobCall): Promise<unknown> | undefined {
    if (this.#host.life.state !== 'open') return undefined;
    // Texts often come as a steady stream of events. An old peer's lock may end during a wait.
    const isInBurst = this.#latest.size >= burstSize && fire.kind !== 'text' && !start.hasOldPeer;
    return this.#latest.get(recordName) ?? (isInBurst ? this.#burst.turnOf(recordName) : undefined);
  }

  async #attemptAfter(turn: Promise<unknown>, call: JobCall): Promise<Decision> {
    try {
      await turn;
    } catch (error) {
      if (error instanceof NoQuorumError && this.#hasWaitedALease(call)) throw error;
    }
    // Another instance has often run the fire meanwhile. A skip needs no quorum (rule 15.11).
    const copy = this.#host.records.unlockedCopy(call.recordName);
    return copy !== null && call.matchIn(copy) ? null : await this.#attempt(call, true);
  }

  /** Begins again whenever that lock is free. Its holder may have crashed (rule 15.10). */
  async #afterEndOf(lockName: string, call: JobCall): Promise<Run | null> {
    const { calls, mesh, runtime } = this.#host;
    const wait = { ...shared(claimOn(lockName, call.job.name)), hasWaited: true };
    const deadline = runtime.monotonic() + waitLeases * mesh.options.leaseMs;
    while (runtime.monotonic() < deadline) {
      const timeoutMs = Math.max(1, Math.ceil(deadline - runtime.monotonic()));
      const lock = await calls.obtain({ ...wait, timeoutMs }, true);
      void lock?.release();
      const decision = await this.#attempt(call, true);
      if (typeof decision !== 'string') return decision;
    }
    return call.isOvertaken ? null : this.#skip(call, 'overlap');
  }

  /** @param hasWaited whether the call began earlier, so that a draining peer still serves it */
  async #attempt(call: JobCall, hasWaited: boolean): Promise<Decision> {
    const claim = claimOn(call.recordName, call.job.name);
    const tried = this.#host.calls.obtain({ ...claim, patience: 'try', hasWaited }, true);
    const free = await tried.catch((error: unknown) => {
      if (!mayPass(error)) throw error;
    });
    if (!free && (await this.#hasRun(call, await this.#waitFor(shared(claim), call)))) return null;
    return await withLock(
      (attempt) => (attempt === 1 && free) || this.#waitFor(claim, call),
      (lock) => this.#decide(call, lock),
      mayPass,
    );
  }

  /** Waits for a holder, also for one that has crashed. Waits a lease for a quorum. */
  async #waitFor(claim: ClaimRequest, call: JobCall): Promise<HeldLock> {
    const { calls, mesh } = this.#host;
    for (;;) {
      const request = { ...claim, timeoutMs: mesh.options.leaseMs, hasWaited: true };
      const lock = await calls.obtain(request, true).catch((error: unknown) => {
        if (!(error instanceof NoQuorumError) || this.#hasWaitedALease(call)) throw error;
      });
      if (lock) return lock;
    }
  }

  #hasWaitedALease({ start }: JobCall): boolean {
    return this.#host.runtime.monotonic() - start.at > this.#host.mesh.options.leaseMs;
  }

  /** Reads under a shared lock. If the result is in doubt, the call takes the lock alone. */
  async #hasRun(call: JobCall, lock: HeldLock): Promise<boolean> {
    try {
      const { record } = await this.#host.records.read(lock, call.recordName);
      return !(await this.#isNew(call, record, lock));
    } catch (error) {
      if (mayPass(error)) return false;
      throw error;
    } finally {
      void lock.release();
    }
  }

  async #isNew(call: JobCall, record: StoredRecord | null, lock: HeldLock): Promise<boolean> {
    const verdict = await call.judge(record, lock);
    if (verdict === 'no-room') throw noRoomError(call.job.name, call.fire);
    if (verdict === 'too-old') this.#skip(call, verdict);
    if (verdict === 'matched') this.#warnOfOwnClock(call);
    return verdict === 'new';
  }

  async #decide(call: JobCall, recordLock: HeldLock): Promise<Decision> {
    const read = await this.#host.records.read(recordLock, call.recordName);
    if (!(await this.#isNew(call, read.record, recordLock))) return null;
    const { hasOldPeer } = read;
    if ((hasOldPeer || call.start.hasOldPeer) && this.#isLate(call))
      return this.#skip(call, 'late');
    const taken = await this.#locks.take(call, hasOldPeer);
    if (taken.state === 'busy') {
      if (!hasOldPeer) return call.fire.kind === 'text' ? null : taken.name;
      // An older peer has run the fire, and its lock will end (rule 15.8).
      if (call.fire.kind !== 'untimed') await this.#record(call, recordLock, { read, taken });
      return null;
    }
    const { end, main, ofFire } = taken;
    try {
      await this.#record(call, recordLock, { read, taken });
    } catch (error) {
      end();
      throw error;
    }
    if (hasOldPeer) ofFire?.rememberFor(call.job.rememberMs);
    if (main !== null) return startRun(this.#host, call, { lock: main.lock, end });
    end();
    return this.#skip(call, 'overlap');
  }

  /** Writes the call's run. A closing peer takes it back, so that another can run it (15.1). */
  async #record(
    call: JobCall,
    lock: HeldLock,
    { read, taken }: { readonly read: Recorded; readonly taken: Taken },
  ): Promise<void> {
    if (read.outcome === 'old-voters') return;
    const { records } = this.#host;
    lock.grant.beginWork();
    try {
      const content = await call.contentFor(read.record, lock);
      const { outcome } = await records.write(lock, call.recordName, content);
      if (outcome !== 'ok') throw records.noQuorumError(lock, 'a voter has left');
      if (taken.state === 'held') taken.main?.lock.throwIfLost();
      call.onWritten();
    } catch (error) {
      const undo = error instanceof PeerClosedError && call.undoFor(read.record);
      if (undo) records.send(lock, call.recordName, undo);
      throw error;
    } finally {
      lock.grant.endWork();
    }
  }

  /** Whether an older peer's lock on the fire may have ended since the call (rule 15.8). */
  #isLate({ job, start }: JobCall): boolean {
    const { mesh, options, runtime } = this.#host;
    const lastsMs = Math.min(job.rememberMs, mesh.options.leaseMs);
    return runtime.monotonic() - start.at > Math.max(options.prepareTimeoutMs, lastsMs / 2);
  }

  #skip({ fire, job }: JobCall, reason: Skip): null {
    const { runtime, warner } = this.#host;
    warner.warnSeldom(skippedWarning(job.name, fire, reason), `${reason} ${job.name}`);
    runtime.meter?.onFire(job.name, reason === 'late' ? 'too-old' : reason);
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

function shared(claim: ClaimRequest): ClaimRequest {
  return { ...claim, resources: sharedOnly(claim.resources) };
}

/** After a lost lock or a missing quorum, the next claim may succeed. */
function mayPass(error: unknown): boolean {
  return error instanceof LockLostError || error instanceof NoQuorumError;
}
