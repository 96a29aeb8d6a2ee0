/**
 * `peer.runOnce`: one caller in the mesh runs the work, and all callers get its result (rule 15.9).
 *
 *     a fresh result is here ──▶ result
 *     a call is under way here ──▶ its result; if its work fails, the next caller begins
 *     lock ─▶ read ──no fresh result──▶ work ─▶ write ─▶ unlock
 */

import { LockLostError, type NoQuorumError } from '../api/errors.ts';
import type { Lock } from '../api/lock.ts';
import { decodeResult, encodeResult } from '../codec/result-codec.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import { lockName, nameOf, optionsOf, refuse, signalOf } from '../options/call-checks.ts';
import { listen } from '../runtime/listen.ts';
import { durationOf } from './job-options.ts';
import { unsharedWarning } from './job-warnings.ts';
import { type CallStart, claimOn, type JobsHost } from './record-access.ts';
import { recordName } from './record-names.ts';

interface Call {
  readonly name: string;
  readonly recordName: string;
  readonly work: (lock: Lock) => unknown;
  readonly keepMs: number;
  readonly signal: AbortSignal | undefined;
  /** With the locks that the caller holds (rule 9.1). */
  readonly request: ClaimRequest;
  readonly start: CallStart;
  /** Set once the work has started. */
  lock: HeldLock | null;
}

interface Result {
  readonly value: unknown;
  /** By the monotonic clock; Infinity if the work has just run here. */
  readonly writtenAt: number;
  readonly keepMs: number;
}

/** The call of this peer that has the claim. Other callers wait for it. */
interface Leader {
  readonly call: Call;
  readonly result: Promise<Result>;
}

const act = 'run once';

/** How often a call takes the lock again, if it has lost the lock before its work. */
const attemptsMax = 5;

export class RunOnce {
  readonly #host: JobsHost;
  readonly #leaders = new Map<string, Leader>();

  constructor(host: JobsHost) {
    this.#host = host;
  }

  async run(name: unknown, work: (lock: Lock) => unknown, options: unknown): Promise<unknown> {
    const call = this.#callOf(name, work, options);
    const { isSure, known } = call.start;
    call.signal?.throwIfAborted();
    const isOpen = this.#host.life.state === 'open';
    if (isOpen && isSure && known && isFresh(call, known, known.ageMs))
      return decodeResult(known.value);
    // A caller with locks needs its own claim, or no probe would find its deadlock (section 9).
    if (!isOpen || call.request.holding?.length) return (await this.#lead(call)).value;
    for (;;) {
      const leader = this.#leaders.get(call.name);
      if (leader === undefined) return (await this.#leadOthers(call)).value;
      const result = await follow(leader, call.signal);
      if (result && isFresh(call, result, call.start.at - result.writtenAt)) return result.value;
    }
  }

  #callOf(given: unknown, work: (lock: Lock) => unknown, options: unknown): Call {
    const name = nameOf(given, { ...lockName, act });
    if (typeof work !== 'function') refuse(act, 'the work must be a function', work);
    const { holding, keep = 0, signal } = optionsOf(options, act, ['holding', 'keep', 'signal']);
    const checked = { keepMs: durationOf(keep, 'keep', act), signal: signalOf(signal, act) };
    const ofRecord = recordName('once', name);
    const claim = { ...claimOn(ofRecord, name), signal: checked.signal };
    const request = this.#host.manager.scope.withHolding(claim, holding);
    const start = this.#host.records.start(ofRecord);
    return { name, recordName: ofRecord, work, ...checked, request, start, lock: null };
  }

  #leadOthers(call: Call): Promise<Result> {
    const result = this.#lead(call).finally(() => this.#leaders.delete(call.name));
    this.#leaders.set(call.name, { call, result });
    return result;
  }

  async #lead(call: Call): Promise<Result> {
    const { manager } = this.#host;
    for (let attempt = 1; ; attempt++) {
      const lock = await manager.obtain(call.request);
      try {
        return await this.#readOrRun(call, lock);
      } catch (error) {
        const mayPass = call.lock === null && error instanceof LockLostError;
        if (!mayPass || attempt === attemptsMax) throw error;
      } finally {
        void lock.release();
      }
    }
  }

  async #readOrRun(call: Call, lock: HeldLock): Promise<Result> {
    const { manager, records } = this.#host;
    const { outcome, record } = await records.read(lock, call.recordName);
    if (outcome === 'old-voters') throw this.#oldVotersError(lock);
    const ageMs = record === null ? 0 : records.ageAt(call.start, record);
    if (record && isFresh(call, record, ageMs)) {
      const { keepMs, value } = record;
      return { value: decodeResult(value), writtenAt: call.start.at - ageMs, keepMs };
    }
    call.signal?.throwIfAborted();
    call.lock = lock;
    const value = await manager.scope.run(lock, call.work);
    await this.#share(call, lock, value);
    return { value, writtenAt: Infinity, keepMs: call.keepMs };
  }

  /** The work has run, so its caller gets the result whatever happens here. */
  async #share(call: Call, lock: HeldLock, result: unknown): Promise<void> {
    const { records, warner } = this.#host;
    try {
      if (lock.isReleased) throw new Error('the work has released its lock');
      const content = { value: encodeResult(result), keepMs: call.keepMs, isHistory: false };
      const { outcome } = await records.write(lock, call.recordName, content);
      if (outcome === 'old-voters') throw this.#oldVotersError(lock);
    } catch (error) {
      warner.warnSeldom(unsharedWarning(call.name, error), call.name);
    }
  }

  #oldVotersError(lock: HeldLock): NoQuorumError {
    const why = 'too many voters run an older lockmesh, which keeps no results. Upgrade them first';
    return this.#host.records.noQuorumError(lock, why);
  }
}

function isFresh({ keepMs }: Call, result: Pick<Result, 'keepMs'>, ageMs: number): boolean {
  return ageMs < Math.min(keepMs, result.keepMs);
}

/** @returns `null` if the leader's work has failed, or the leader has given up */
function follow({ call, result }: Leader, signal: AbortSignal | undefined): Promise<Result | null> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const stopListening = listen(signal, reject);
    const onError = (error: unknown): void =>
      call.lock !== null || call.signal?.aborted ? resolve(null) : reject(error);
    void result.then(resolve, onError).then(stopListening);
  });
}
