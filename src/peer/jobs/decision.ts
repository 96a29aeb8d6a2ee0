/**
 * Decides whether one call runs its fire. One call takes the lock of the fire's record for a
 * moment, and writes its run before the work starts. A lock would end with its process, but the
 * record stays, so a late call skips the fire too (rule 15.1).
 *
 *     try the lock ─▶ read ──the fire is new──▶ take the run's locks ─▶ write ─▶ unlock ─▶ work
 *        │             ▲
 *        │             └── wait for the lock ◀──the fire is new──┐
 *        └──busy──▶ wait for a shared lock ─▶ read ──────────────┴──it has run──▶ skip
 */

import type { Recorded } from '../../protocol/model/output.ts';
import type { StoredRecord } from '../../protocol/model/record.ts';
import { sharedOnly } from '../../protocol/model/resources.ts';
import { LockLostError, NoQuorumError, PeerClosedError } from '../api/errors.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import type { JobCall, Verdict } from './job-call.ts';
import { noRoomError, ownClockWarning, type Skip, skippedWarning } from './job-warnings.ts';
import { claimOn, type JobContext, withLock } from './record-access.ts';
import { recordName } from './record-names.ts';
import { type Run, type RunLocks, startRun, type Taken } from './run.ts';

/** `null` skips the fire. A text is the name of a lock that must end first. */
export type Decided = Run | null | string;

/** The lock of a peer that has crashed ends within so many leases. */
const waitLeases = 1.25;

/** What a call needs if it wins. `onRun` starts the work. */
interface Runner {
  readonly locks: RunLocks;
  onRun(run: Run): void;
}

export class Decision {
  readonly #context: JobContext;
  readonly #locks: RunLocks;
  readonly #call: JobCall;
  readonly #onRun: (run: Run) => void;

  constructor(context: JobContext, call: JobCall, { locks, onRun }: Runner) {
    this.#context = context;
    this.#locks = locks;
    this.#call = call;
    this.#onRun = onRun;
  }

  /** @param hasWaited whether the call began earlier, so that a draining peer still serves it */
  async attempt(hasWaited: boolean): Promise<Decided> {
    const claim = claimOn(this.#call.recordName, this.#call.job.name);
    const tried = this.#context.calls.obtain({ ...claim, patience: 'try', hasWaited }, true);
    const free = await tried.catch((error: unknown) => {
      if (!mayPass(error)) throw error;
    });
    // The holder has probably won. With a shared lock, the losers learn that together, not in turn.
    if (!free && (await this.#findRun(await this.#waitFor(shared(claim))))) return null;
    return await withLock(
      (attempt) => (attempt === 1 && free) || this.#waitFor(claim),
      (lock) => this.#decide(lock),
      mayPass,
    );
  }

  /** Begins after other calls of this peer. */
  async attemptAfter(turn: Promise<unknown>): Promise<Decided> {
    try {
      await turn;
    } catch (error) {
      // Otherwise, each call of a long line would wait for one more lease.
      if (error instanceof NoQuorumError && this.#hasWaitedALease) throw error;
    }
    // Another instance has often run the fire meanwhile. A skip needs no quorum (rule 15.11).
    const copy = this.#context.records.unlockedCopy(this.#call.recordName);
    return copy !== null && this.#call.matchIn(copy) ? null : await this.attempt(true);
  }

  /** The holder of that lock may have crashed or be closing, and would not run the fire (15.10). */
  async attemptAfterEndOf(lockName: string): Promise<Run | null> {
    const { calls, mesh, runtime } = this.#context;
    const claim = { ...shared(claimOn(lockName, this.#call.job.name)), hasWaited: true };
    const deadline = runtime.monotonic() + waitLeases * mesh.options.leaseMs;
    while (runtime.monotonic() < deadline) {
      const timeoutMs = Math.max(1, Math.ceil(deadline - runtime.monotonic()));
      const lock = await calls.obtain({ ...claim, timeoutMs }, true);
      void lock?.release();
      const decided = await this.attempt(true);
      if (typeof decided !== 'string') return decided;
    }
    return this.#call.isOvertaken ? null : this.#skip('overlap');
  }

  /** Reads under a shared lock. If the result is in doubt, the call takes the lock alone. */
  async #findRun(lock: HeldLock): Promise<boolean> {
    try {
      const { record } = await this.#context.records.read(lock, this.#call.recordName);
      return (await this.#judge(record, lock)) !== 'new';
    } catch (error) {
      if (mayPass(error)) return false;
      throw error;
    } finally {
      void lock.release();
    }
  }

  /** No other call reads or writes the record while this call has its lock. */
  async #decide(lock: HeldLock): Promise<Decided> {
    const { recordName, start } = this.#call;
    const read = await this.#context.records.read(lock, recordName);
    if ((await this.#judge(read.record, lock)) !== 'new') return null;
    if ((read.hasOldPeer || start.hasOldPeer) && this.#isLate) return this.#skip('late');
    return await (read.hasOldPeer ? this.#winBesideOldPeer(lock, read) : this.#win(lock, read));
  }

  /** Also reports each verdict that the program should know of. */
  async #judge(record: StoredRecord | null, lock: HeldLock): Promise<Verdict> {
    const { fire, job, tally } = this.#call;
    const verdict = await this.#call.judge(record, lock);
    if (verdict === 'no-room') throw noRoomError(job.name, fire);
    if (verdict === 'too-old') this.#skip(verdict);
    if (verdict === 'matched' && !tally.hasWarned) {
      tally.hasWarned = true;
      this.#context.warner.warn(ownClockWarning(job.name));
    }
    return verdict;
  }

  /** The locks come before the write, because a recorded fire that cannot start is lost. */
  async #win(lock: HeldLock, read: Recorded): Promise<Decided> {
    const { fire, job, lockName } = this.#call;
    // Runs without a time share a lock, so they overlap only on one peer, where the scheduler can
    // prevent that (rule 15.10). A job that never overlaps has a lock for that already.
    const isUntimed = fire.kind === 'untimed';
    const name = isUntimed ? recordName('run', job.name) : lockName;
    const taken = await this.#locks.take(this.#call, isUntimed && !job.overlap ? null : name);
    // `null`: another run has the lock, so nothing is recorded.
    // The work of a text may outlast its record, and is still the same fire.
    if (taken === null) return fire.kind === 'text' ? null : name;
    return await this.#recordAndStart(lock, read, taken);
  }

  /** An old peer has no records. It knows of a fire only while the fire's lock is held (15.8). */
  async #winBesideOldPeer(lock: HeldLock, read: Recorded): Promise<Run | null> {
    const { fire, lockName } = this.#call;
    const taken = await this.#locks.take(this.#call, lockName);
    if (taken === null && fire.kind === 'untimed') return null;
    // A fire that the old peer has run is recorded too, because that peer's lock will end.
    return await this.#recordAndStart(lock, read, taken);
  }

  /**
   * Writes the call's run at a quorum. After an error, the locks of the run are released. No
   * `await` may follow the last check, because other work could close the peer there (rule 15.1).
   */
  async #recordAndStart(lock: HeldLock, read: Recorded, taken: Taken | null): Promise<Run | null> {
    // If the voters keep no records, the fire's lock alone decides (rule 15.8).
    if (read.outcome === 'old-voters') return taken && this.#start(lock, read, taken);
    const { records } = this.#context;
    const call = this.#call;
    call.tokens.push(lock.token);
    // A closing peer keeps the record's lock meanwhile, and can still take the run back.
    lock.grant.beginWork();
    try {
      const content = await call.addRun(read.record, lock);
      const { outcome } = await records.write(lock, call.recordName, content);
      if (outcome !== 'ok') throw records.noQuorumError(lock, 'a voter has left the mesh');
      taken?.main?.lock.throwIfLost();
      call.onWritten();
    } catch (error) {
      // This peer starts no more work, so another instance must find the fire new (rule 15.1).
      const takesBack = error instanceof PeerClosedError && !call.hasOwnRun(read.record);
      taken?.end();
      if (takesBack) await this.#takeBack(lock, read);
      lock.grant.endWork();
      throw error;
    }
    lock.grant.endWork();
    return taken && this.#start(lock, read, taken);
  }

  /** Waits for a quorum, because the next holder's read could overtake the write (rule 15.1). */
  async #takeBack(lock: HeldLock, { record }: Recorded): Promise<void> {
    const call = this.#call;
    try {
      await this.#context.records.writeThroughClose(lock, call.recordName, call.unchanged(record));
    } catch {
      // The peer has stopped waiting. The call rejects for the close in any case.
    }
  }

  #start(ofRecord: HeldLock, read: Recorded, { end, main, ofFire }: Taken): Run | null {
    const call = this.#call;
    if (read.hasOldPeer) ofFire?.rememberFor(call.job.rememberMs);
    // The work may block the event loop, and the losers wait for this lock.
    void ofRecord.release();
    if (main !== null)
      return startRun(this.#context, call, { lock: main.lock, end, onRun: this.#onRun });
    // The fire stays recorded, so that no other instance runs it a moment later (rule 15.6).
    end();
    return this.#skip('overlap');
  }

  /** For a fire that may run on no instance. A call that has only lost is skipped in silence. */
  #skip(reason: Skip): null {
    const { fire, job } = this.#call;
    const { runtime, warner } = this.#context;
    warner.warnSeldom(skippedWarning(job.name, fire, reason), `${reason} ${job.name}`);
    runtime.meter?.onFire(job.name, reason === 'late' ? 'too-old' : reason);
    return null;
  }

  /** Waits for a holder, also for one that has crashed. Waits a lease for a quorum. */
  async #waitFor(claim: ClaimRequest): Promise<HeldLock> {
    const { calls, mesh } = this.#context;
    for (;;) {
      const request = { ...claim, timeoutMs: mesh.options.leaseMs, hasWaited: true };
      const lock = await calls.obtain(request, true).catch((error: unknown) => {
        if (!(error instanceof NoQuorumError) || this.#hasWaitedALease) throw error;
      });
      if (lock) return lock;
    }
  }

  get #hasWaitedALease(): boolean {
    const { mesh, runtime } = this.#context;
    return runtime.monotonic() - this.#call.start.at > mesh.options.leaseMs;
  }

  /** Whether an older peer's lock on the fire may have ended since the call (rule 15.8). */
  get #isLate(): boolean {
    const { job, start } = this.#call;
    const { mesh, options, runtime } = this.#context;
    const lastsMs = Math.min(job.rememberMs, mesh.options.leaseMs);
    return runtime.monotonic() - start.at > Math.max(options.prepareTimeoutMs, lastsMs / 2);
  }
}

function shared(claim: ClaimRequest): ClaimRequest {
  return { ...claim, resources: sharedOnly(claim.resources) };
}

/** After a lost lock or a missing quorum, the next claim may succeed. */
function mayPass(error: unknown): boolean {
  return error instanceof LockLostError || error instanceof NoQuorumError;
}
