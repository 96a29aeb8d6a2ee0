/**
 * Implements `peer.runOnce`: one caller in the mesh runs the work, and all callers get its result
 * (rule 15.9). A call takes the first path that applies:
 *
 *     this peer has a fresh result ──the voters have no newer one──▶ result
 *     a local call is in progress ──▶ its result; if its work fails, the next caller starts
 *     lock ─▶ read ──no fresh result──▶ work ─▶ write ─▶ unlock
 */

import { Table } from '../../protocol/collections/table.ts';
import type { Peeked } from '../../protocol/model/output.ts';
import { compareVersions } from '../../protocol/model/record.ts';
import { LockLostError, type NoQuorumError } from '../api/errors.ts';
import type { Lock } from '../api/lock.ts';
import { copyWithHidden, hiddenIn } from '../codec/hidden-properties.ts';
import { decodeResult, encodeResult } from '../codec/result-codec.ts';
import { isMaxHoldExpiry } from '../locks/failures.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import { type ClaimRequest, maxHoldOf } from '../locks/lock-request.ts';
import { throwIfCanceled } from '../locks/turn-pacer.ts';
import { lockName, msOf, nameOf, optionsOf, requireWork, signalOf } from '../options/checks.ts';
import { wait } from '../runtime/wait.ts';
import {
  type CallStart,
  claimOn,
  type JobContext,
  keptMs,
  retryUnderRecordLock,
} from './records/record-access.ts';
import { recordName } from './records/record-names.ts';
import { hiddenWarning, resultRoomWarning, unsharedWarning } from './run-once-warnings.ts';

interface Call {
  readonly name: string;
  readonly recordName: string;
  readonly work: (lock: Lock) => unknown;
  readonly keepMs: number;
  readonly signal: AbortSignal | undefined;
  /** The claim, including the caller's locks for deadlock detection (rule 9.1). */
  request: ClaimRequest;
  readonly start: CallStart;
  /** The lock of the work; `null` until the work has started. */
  lock: HeldLock | null;
}

interface Result {
  /** The original return value, if the work ran on this peer. */
  readonly value?: unknown;
  /** Returns the value for any other caller, as a separate copy if possible. */
  share: () => unknown;
  /** When the work finished, on the monotonic clock. */
  readonly endedAt: number;
  readonly keepMs: number;
}

/** State shared by the calls for one name that make their own claims. */
interface Claimants {
  count: number;
  /** This peer's last result with hidden properties, which the record does not contain. */
  fullResult: { readonly token: number; readonly share: Result['share'] } | null;
}

interface Follower {
  readonly call: Call;
  /** Passes the shared result to the call, or `null` to make it the leader. */
  resolve(result: Result | null): void;
  reject(error: unknown): void;
}

/**
 * A query that asks the voters whether this peer's copy of a result is the latest, with the time at
 * which it began.
 */
interface FreshnessCheck extends Pick<CallStart, 'at' | 'wall'> {
  readonly name: string;
  wait: Promise<void> | null;
}

const checkAfterMs = 500;

/**
 * Age of the last check at which a call must wait for a new one. Together with `answerWait`, this
 * limits the use of a replaced result to one second.
 */
const waitAfterMs = 750;

/**
 * The wait for the response to a peek. It is split into steps, so that a blocked event loop uses up
 * one step rather than the whole wait.
 */
const answerWait = { steps: 5, stepMs: 50 };

/** Fractions of the result quota at which a peer warns, and below which it rearms the warning. */
const resultLoads = { high: 0.8, low: 0.7 };

const act = 'run once';

export class RunOnce {
  readonly #context: JobContext;
  /** For each name with a leading call, the queue of calls that wait for it. */
  readonly #followerQueues = new Map<string, Table<number, Follower>>();
  #lastFollower = 0;
  readonly #claimants = new Map<string, Claimants>();
  #isNearQuota = false;
  /** The latest check for each name, oldest first. */
  readonly #checks = new Table<string, FreshnessCheck>();
  readonly #peeks = new Table<number, () => void>();
  #lastPeek = 0;

  constructor(context: JobContext) {
    this.#context = context;
  }

  async run(name: unknown, work: (lock: Lock) => unknown, options: unknown): Promise<unknown> {
    const call = this.#callOf(name, work, options);
    const { lifecycle, calls, records } = this.#context;
    const { recordName, request, signal, start } = call;
    let kept = calls.admits(request) && !signal?.aborted ? cachedResultFor(call, start) : null;
    const answer = kept === null ? null : this.#confirm(recordName, start);
    if (answer !== null) {
      // Keep a drain waiting until this call makes its claim, immediately after `answer`.
      void calls.drain.include(answer.then());
      await answer;
      call.request = { ...request, hasWaited: lifecycle.state === 'draining' };
      const isServed = lifecycle.state === 'open' || lifecycle.state === 'draining';
      kept = isServed ? cachedResultFor(call, records.start(recordName)) : null;
    }
    // These outcomes need no I/O, so a loop of calls must yield here (rule 6.11).
    const turn = kept !== null || signal?.aborted ? calls.turns.admit() : null;
    if (turn !== null) await turn;
    signal?.throwIfAborted();
    if (kept !== null) return decodeResult(kept);
    // A caller that holds locks needs its own claim, for deadlock detection (protocol section 9).
    const needsOwnClaim = lifecycle.state !== 'open' || request.holding?.length;
    const { share, value } = await (needsOwnClaim ? this.#lead(call) : this.#join(call));
    return call.lock === null ? share() : value;
  }

  #callOf(given: unknown, work: (lock: Lock) => unknown, options: unknown): Call {
    const name = nameOf(given, { ...lockName, act });
    requireWork(work, act);
    const known = ['holding', 'keep', 'maxHold', 'signal'];
    const { holding, keep = 0, maxHold, signal } = optionsOf(options, act, known);
    const maxHoldMs = maxHoldOf(maxHold, act);
    const checked = { keepMs: keptMs(msOf(keep, 'keep', act)), signal: signalOf(signal, act) };
    const nameOfRecord = recordName('once', name);
    const claim = { ...claimOn(nameOfRecord, name), maxHoldMs, signal: checked.signal };
    const request = this.#context.calls.scope.withHolding(claim, holding);
    const start = this.#context.records.start(nameOfRecord);
    return { name, recordName: nameOfRecord, work, ...checked, request, start, lock: null };
  }

  /**
   * Makes the calls for one name share a claim: one call leads, and the others wait for its
   * outcome. If they cannot use it, only the first waiting call wakes and leads, so the cost of a
   * failure does not grow with the queue.
   */
  async #join(call: Call): Promise<Result> {
    const { name, signal } = call;
    const followers = this.#followerQueues.get(name) ?? new Table<number, Follower>();
    if (this.#followerQueues.has(name)) {
      const shared = await wait<Result | null>({ signal }, (resolve, reject) => {
        const number = ++this.#lastFollower;
        followers.set(number, { call, resolve, reject });
        return () => followers.delete(number);
      });
      if (shared !== null) return shared;
    }
    this.#followerQueues.set(name, followers);
    try {
      const result = await this.#lead(call);
      for (const { call: other, resolve } of [...followers.values()])
        if (isFresh(other, result, other.start.at - result.endedAt)) resolve(result);
      return result;
    } catch (error) {
      // Followers would get the same mesh error. Errors from the work or options are not shared.
      const isShared = call.lock === null && !signal?.aborted && !isMaxHoldExpiry(error);
      if (isShared) for (const { reject } of [...followers.values()]) reject(error);
      throw error;
    } finally {
      if (followers.size === 0) this.#followerQueues.delete(name);
      followers.firstValue()?.resolve(null);
    }
  }

  async #lead(call: Call): Promise<Result> {
    const claimants = this.#claimants.get(call.name) ?? { count: 0, fullResult: null };
    this.#claimants.set(call.name, claimants);
    claimants.count += 1;
    try {
      return await retryUnderRecordLock(
        () => this.#context.calls.obtain(call.request),
        (lock) => this.#readOrRun(call, lock, claimants),
        // Retry only before the work has started, so that one call never runs it twice.
        (error) => call.lock === null && error instanceof LockLostError,
      );
    } finally {
      if (--claimants.count === 0) this.#claimants.delete(call.name);
      // Check immediately, because a single voter can fill its quota within one turn.
      this.checkQuota();
    }
  }

  /** Warns before the result quota is full (rule 14.9). A voter stores all peers' results. */
  checkQuota(): void {
    const { core, warner } = this.#context;
    const load = core.driver.node.records.resultLoad;
    const wasNearQuota = this.#isNearQuota;
    this.#isNearQuota = load >= (wasNearQuota ? resultLoads.low : resultLoads.high);
    if (this.#isNearQuota && !wasNearQuota) warner.warnThrottled(resultRoomWarning(load));
  }

  async #readOrRun(call: Call, lock: HeldLock, claimants: Claimants): Promise<Result> {
    const { calls, records, runtime, warner } = this.#context;
    const { outcome, record } = await records.read(lock, call.recordName);
    if (outcome === 'old-voters') throw this.#oldVotersError(lock);
    this.#recordCheck(call.recordName, call.start);
    // Refresh the age, because other work may have blocked the event loop since the response.
    const { known } = records.start(call.recordName);
    const latest = compareVersions(known, record) === 0 ? known : record;
    const ageMs = latest === null ? 0 : records.ageAt(call.start, latest);
    if (record && isFresh(call, record, ageMs)) {
      const { fullResult } = claimants;
      const share =
        fullResult?.token === record.token ? fullResult.share : () => decodeResult(record.value);
      return { share, endedAt: call.start.at - ageMs, keepMs: record.keepMs };
    }
    call.signal?.throwIfAborted();
    const work = (): unknown => {
      call.lock = lock;
      return call.work(lock);
    };
    // The responses to many reads arrive together (rule 6.11).
    const value = await calls.turns.run(lock.grant.batch, () => {
      throwIfCanceled(call.signal);
      return calls.scope.run(lock, work);
    });
    // Add 1 µs, so that a call made at this same clock reading counts as earlier than `endedAt`.
    const endedAt = runtime.monotonic() + 0.001;
    const result: Result = { value, share: () => value, endedAt, keepMs: call.keepMs };
    // Keep this result as history if the replaced one would outlive it. A peer's copy could
    // otherwise revive the replaced result.
    const isHistory = !!record && (record.isHistory || record.keepMs - record.ageMs > call.keepMs);
    // The work has run, so its caller gets the result even if sharing it fails.
    try {
      const text = encodeResult(value);
      const [hidden] = hiddenIn(value);
      result.share = hidden ? shareWithHidden(value) : () => decodeResult(text);
      if (hidden) claimants.fullResult = { token: lock.token, share: result.share };
      if (lock.grant.state === 'released') throw new Error('the work function released its lock');
      const content = { value: text, keepMs: call.keepMs, isHistory };
      const { outcome } = await records.write(lock, call.recordName, content);
      if (outcome === 'old-voters') throw this.#oldVotersError(lock);
      if (hidden) warner.warnThrottled(hiddenWarning(call.name, hidden.path), call.name);
    } catch (error) {
      warner.warnThrottled(unsharedWarning(call.name, error), call.name);
    }
    return result;
  }

  /**
   * Checks with the voters that no other peer has replaced this peer's copy of a result. Frequent
   * calls check in the background, and an infrequent call waits for the check (rule 15.9).
   *
   * @returns a promise to await before using the copy, or `null`. The promise never rejects
   */
  #confirm(name: string, start: CallStart): Promise<void> | null {
    const last = this.#checks.get(name);
    // The monotonic clock may stop while a machine is suspended.
    const sinceMs = last ? Math.max(start.at - last.at, start.wall - last.wall) : Infinity;
    if (last && sinceMs < checkAfterMs) return last.wait;
    const peek = ++this.#lastPeek;
    const check = this.#recordCheck(name, start);
    if (sinceMs >= waitAfterMs || last?.wait) check.wait = this.#untilAnswer(peek, check);
    this.#context.core.driver.tell({ type: 'peek', peek, name });
    return check.wait;
  }

  #recordCheck(name: string, { at, wall }: CallStart): FreshnessCheck {
    const checks = this.#checks;
    for (let it = checks.firstValue(); it && at - it.at >= waitAfterMs; it = checks.firstValue()) {
      checks.delete(it.name);
    }
    const check = { name, at, wall, wait: null };
    checks.delete(name);
    checks.set(name, check);
    return check;
  }

  onPeeked({ peek }: Peeked): void {
    this.#peeks.get(peek)?.();
  }

  async #untilAnswer(peek: number, check: FreshnessCheck): Promise<void> {
    const { lifecycle, runtime } = this.#context;
    for (let step = 0; step < answerWait.steps && lifecycle.state !== 'closed'; step++) {
      const isAnswered = await wait({ runtime, ms: answerWait.stepMs }, (resolve) => {
        this.#peeks.set(peek, () => resolve(true));
        return () => this.#peeks.delete(peek);
      });
      if (isAnswered) break;
    }
    check.wait = null;
  }

  #oldVotersError(lock: HeldLock): NoQuorumError {
    const why =
      'too many voters are running an older lockmesh version that does not store results. ' +
      'Upgrade those voters first';
    return this.#context.records.noQuorumError(lock, why);
  }
}

function shareWithHidden(value: unknown): Result['share'] {
  // A method may depend on its object's identity, so the waiters get the original.
  if ([...hiddenIn(value)].some(({ isMethod }) => isMethod)) return () => value;
  // The first caller may change the original before the others have their copies.
  const snapshot = copyWithHidden(value);
  return () => copyWithHidden(snapshot);
}

function isFresh({ keepMs }: Call, result: Pick<Result, 'keepMs'>, ageMs: number): boolean {
  return ageMs < Math.min(keepMs, result.keepMs);
}

/** Returns this peer's copy, if it was seen at a quorum and was fresh at the time of the call. */
function cachedResultFor(call: Call, { at, isSure, known }: CallStart): string | null {
  return isSure && known && isFresh(call, known, known.ageMs - (at - call.start.at))
    ? known.value
    : null;
}
