/**
 * Lets the concurrent `runOnce` calls for one name on this peer share a run (rule 15.9).
 *
 * Calls that hold the same locks form a *line*. Its first call leads: it claims the name's lock,
 * and declares the line's locks for deadlock detection. A result goes to the calls of all lines. If
 * there is none, only the next call of the line wakes, so the cost of a failure does not grow with
 * the queue.
 */

import { Table } from '../../protocol/collections/table.ts';
import { OverloadedError } from '../api/errors.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import { wait } from '../runtime/wait.ts';
import type { CallStart, JobContext } from './records/record-access.ts';

export interface Caller {
  readonly keepMs: number;
  /** The claim, including the caller's signal, and its locks (rule 9.1). */
  readonly request: ClaimRequest;
  readonly start: CallStart;
  /** The lock of the work; `null` until the work has started. */
  lock: HeldLock | null;
  /** The result, once the call has one. */
  result: Result | null;
  /** Ends the call's current wait. */
  wake: (() => void) | null;
}

export interface Result {
  /** The original return value, if the work ran on this peer. */
  readonly value?: unknown;
  /** Returns the value for any other caller, as a separate copy if possible. */
  share: () => unknown;
  /** When the work finished, on the monotonic clock. */
  readonly endedAt: number;
  readonly keepMs: number;
}

interface Line {
  leader: Caller;
  readonly followers: Table<number, { readonly call: Caller; reject(error: unknown): void }>;
}

export class Callers {
  readonly #context: JobContext;
  readonly #onEmpty: () => void;
  /** The lines by the locks that their calls hold, or by a leader that has left its line. */
  readonly #lines = new Map<string | Caller, Line>();
  #lastFollower = 0;
  /** The leaders that wait without a claim, because the queue was full. */
  readonly #overflow = new Set<Caller>();

  constructor(context: JobContext, onEmpty: () => void) {
    this.#context = context;
    this.#onEmpty = onEmpty;
  }

  /** Resolves once the call has a result. Calls `lead` if it is first in its line by then. */
  async join(call: Caller, lead: () => Promise<void>): Promise<void> {
    const { signal } = call.request;
    const key = keyOf(call);
    const line = this.#lines.get(key) ?? { leader: call, followers: new Table() };
    if (line.leader === call) this.#lines.set(key, line);
    else await this.#follow(call, line);
    if (line.leader !== call) return;
    try {
      await lead();
    } catch (error) {
      // Followers would get the same mesh error. Errors from the work or options are not shared.
      if (call.lock === null && !signal?.aborted) {
        // A call without `keep` needs no room for its result.
        const needsRoom = error instanceof OverloadedError && call.keepMs > 0;
        for (const { call: other, reject } of [...line.followers.values()])
          if (!needsRoom || other.keepMs > 0) reject(error);
      }
      throw error;
    } finally {
      this.#advance(this.#lines.has(call) ? call : key);
    }
  }

  /**
   * Passes the line to its next call, if the line holds locks. The work may wait for one of those
   * locks, and only a waiting claim can reveal that deadlock.
   */
  onWorkStart(call: Caller): void {
    if (!call.request.holding?.length) return;
    this.#lines.set(call, { leader: call, followers: new Table() });
    this.#advance(keyOf(call));
  }

  #follow(call: Caller, { followers }: Line): Promise<void> {
    return wait({ signal: call.request.signal }, (resolve, reject) => {
      const number = ++this.#lastFollower;
      call.wake = resolve;
      followers.set(number, { call, reject });
      return () => followers.delete(number);
    });
  }

  #advance(key: string | Caller): void {
    const line = this.#lines.get(key);
    const next = line?.followers.firstValue()?.call;
    if (line !== undefined && next !== undefined) {
      line.leader = next;
      return next.wake?.();
    }
    this.#lines.delete(key);
    if (this.#lines.size === 0) this.#onEmpty();
    // No claim is left that could produce a result.
    if (this.#lines.size === this.#overflow.size) for (const call of this.#overflow) call.wake?.();
  }

  /** Claims the name's lock for a leader. @returns `null` if the call gets a result meanwhile */
  async claim(call: Caller): Promise<HeldLock | null> {
    const { calls, lifecycle, mesh, runtime } = this.#context;
    // The peer has already accepted the call.
    const hasWaited = lifecycle.state === 'draining';
    const onWaiting = (withdraw: () => void): void => {
      call.wake = withdraw;
    };
    try {
      if (call.result !== null) return null;
      return await calls.obtain({ ...call.request, hasWaited, onWaiting }, true);
    } catch (error) {
      // Thousands of callers with different locks can fill the queue. A call can still get the
      // result of a different line, but no probe would find its deadlock, so it waits only a lease.
      const isOverflow = error instanceof OverloadedError && call.result === null;
      if (isOverflow && this.#lines.size > this.#overflow.size + 1) {
        const limits = { runtime, ms: mesh.options.leaseMs, signal: call.request.signal };
        await wait<void>(limits, (resolve) => {
          call.wake = resolve;
          this.#overflow.add(call);
          return () => this.#overflow.delete(call);
        });
        // The next claim rejects with the reason for the close.
        if (lifecycle.state === 'closing') return null;
      }
      if (call.result === null) throw error;
      return null;
    }
  }

  /** Gives a leader's result to the leader, and to every waiting call for which it is fresh. */
  share(leader: Caller, result: Result): void {
    leader.result = result;
    for (const line of this.#lines.values()) {
      for (const call of [line.leader, ...[...line.followers.values()].map((it) => it.call)]) {
        if (call.result !== null || call.lock !== null) continue;
        if (!isFresh(call, result, call.start.at - result.endedAt)) continue;
        call.result = result;
        call.wake?.();
      }
    }
  }
}

function keyOf({ request: { holding = [], isGuess } }: Caller): string {
  return `${isGuess} ${holding}`;
}

export function isFresh(call: Caller, result: Pick<Result, 'keepMs'>, ageMs: number): boolean {
  return ageMs < Math.min(call.keepMs, result.keepMs);
}
