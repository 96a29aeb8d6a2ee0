/**
 * Makes the claims of calls in the core, and keeps them until they are granted or fail. A call has
 * one claim. A call for any of several names has one claim for each name.
 */

import { Table } from '../../protocol/collections/table.ts';
import { type ClaimId, claimId } from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type { Resource } from '../../protocol/model/message.ts';
import type { Failure, WaitReport } from '../../protocol/model/output.ts';
import type { DriverSupervisor } from '../driver/driver-supervisor.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import type { Asker, Call } from './call.ts';
import { whyNotStolen } from './lock-request.ts';

export interface WaitingClaim {
  readonly call: Call;
  readonly resources: readonly Resource[];
  /** When the claim was made, by the monotonic clock. */
  askedAt: number;
  /** The same moment, in milliseconds since 1970. */
  since: number;
}

export interface WaitingClaimsSetup extends Pick<PeerContext, 'mesh' | 'options'> {
  readonly core: DriverSupervisor;
}

const unknownStanding: WaitReport = { voters: [], groups: [], holders: [], ahead: 0 };

export class WaitingClaims implements Asker {
  /** In the order of the calls. */
  readonly all: Table<ClaimId, WaitingClaim> = new Table();
  readonly #setup: WaitingClaimsSetup;
  readonly #onChange: () => void;
  /** The claims whose calls wait for `onBlocked`. */
  readonly #watched = new Table<ClaimId, Call>();
  readonly #atTurnEnd = new Set<() => void>();
  #nextId = 1;

  /** @param onChange called after a call has ended without a grant */
  constructor(setup: WaitingClaimsSetup, onChange: () => void) {
    this.#setup = setup;
    this.#onChange = onChange;
  }

  /** An id that no claim has. */
  takeId(): ClaimId {
    return claimId(this.#nextId++);
  }

  add(call: Call): void {
    const { isAny, resources } = call.request;
    call.claims = isAny ? resources.map(() => this.takeId()) : [this.takeId()];
    // If the core grants a claim at once, the later alternatives are not needed.
    for (let index = 0; index < call.claims.length && !call.isAnswered; index++) {
      const id = call.claims[index] as ClaimId;
      const own = isAny ? resources.slice(index, index + 1) : resources;
      // `#ask` may replace the core after a pause, and the call has not waited by then.
      const claim = { call, resources: own, askedAt: Infinity, since: 0 };
      this.all.set(id, claim);
      if (call.onBlocked !== null) this.#watched.set(id, call);
      this.#ask(id, claim, 0);
      // It takes time to read the clocks, and the driver has just read them.
      const { now, wall } = this.#setup.core.driver.time;
      claim.askedAt = now;
      claim.since = wall;
    }
  }

  #ask(claim: ClaimId, { call, resources }: WaitingClaim, waitedMs: number): void {
    const { core, options } = this.#setup;
    const { claims, request } = call;
    const { holding, isAny, isGuess, maxHoldMs, patience, value = null } = request;
    // A non-blocking claim waits only for the voters' answers, even if this peer is not ready.
    const timeoutMs = patience === 'try' ? options.prepareTimeoutMs : request.timeoutMs;
    core.driver.tell({
      type: 'acquire',
      claim,
      resources,
      patience,
      timeoutMs: Math.max(0, timeoutMs - waitedMs),
      maxHoldMs,
      lingerMs: request.lingerMs ?? options.lingerMs,
      value,
      ...(holding && { holding }),
      ...(isGuess && { isGuess }),
      ...(isAny && { alternatives: claims }),
    });
  }

  /** Removes a claim that the core has decided. `undefined` if its call has ended before. */
  take(id: ClaimId): WaitingClaim | undefined {
    this.#watched.delete(id);
    return this.all.delete(id);
  }

  /** A call fails once all its claims have failed. */
  onFailed(id: ClaimId, failure: Failure): void {
    const { core, options } = this.#setup;
    const claim = this.all.get(id);
    const goesOn = options.discovery !== null && claim?.call.request.patience === 'wait';
    // The new round waits behind the claims of other peers (rule 13.15).
    if (goesOn && failure.reason === 'no-quorum') {
      return this.#ask(id, claim, core.driver.time.now - claim.askedAt);
    }
    if (failure.reason === 'busy') this.#watched.delete(id)?.onBlocked?.();
    const call = this.take(id)?.call;
    if (call === undefined) return;
    call.failures ??= [];
    if (call.failures.push(failure) < call.claims.length) return;
    call.resolve(call.failures);
    this.#onChange();
  }

  /** Calls back once, at the end of this turn, before its last frame leaves. */
  atTurnEnd(callback: () => void): void {
    this.#atTurnEnd.add(callback);
  }

  /** Also calls `onBlocked` where it is due, even for the claims that these callbacks make. */
  endTurn(): void {
    while (this.#watched.size + this.#atTurnEnd.size > 0) {
      for (const callback of this.#atTurnEnd) {
        this.#atTurnEnd.delete(callback);
        callback();
      }
      const blocked = [...this.#watched.keys()].filter((id) => {
        return this.#setup.core.driver.isBlocked(id);
      });
      if (blocked.length === 0) return;
      for (const id of blocked) this.#watched.delete(id)?.onBlocked?.();
    }
  }

  standingOf({ claims }: Call): WaitReport {
    const { driver } = this.#setup.core;
    const reports = claims.flatMap((id) => driver.standingOf(id) ?? []);
    return reports.toSorted((one, other) => one.ahead - other.ahead)[0] ?? unknownStanding;
  }

  /** Forgets all claims before it releases any, because a release may grant another claim. */
  withdraw(...calls: readonly Call[]): void {
    const ids = calls.flatMap(({ claims }) => claims.filter((id) => this.take(id)));
    this.#release(ids);
  }

  /** @param answer is called for each call, before the core gets the releases */
  withdrawAll(answer?: (call: Call) => void): void {
    // The newest claim ends first, because no other claim of this peer waits behind it.
    const ids = [...this.all.keys()].reverse();
    const calls = new Set(ids.flatMap((id) => this.take(id)?.call ?? []));
    for (const call of calls) answer?.(call);
    this.#release(ids);
  }

  #release(ids: readonly ClaimId[]): void {
    for (const claim of ids) this.#setup.core.driver.tell({ type: 'release', claim });
    this.#onChange();
  }

  /** Gives the claims to a new core, in their order, after the inputs in `first`. */
  askAgain(first: readonly Input[]): void {
    const { core, mesh } = this.#setup;
    const { now } = core.driver.time;
    // A carried lock may end in any step. Its listener may then make a claim in the new core.
    const claims = [...this.all];
    for (const input of first) core.driver.tell(input);
    for (const [id, claim] of claims) {
      const { call, askedAt } = claim;
      // A peer with discover learns the options in force only when it joins (rule 13.14).
      const isSteal = call.request.patience === 'steal';
      const why = isSteal ? whyNotStolen(call.request, mesh.allowsSteal) : null;
      if (why !== null) call.abort(new TypeError(`Cannot acquire: ${why}`));
      else if (this.all.has(id)) this.#ask(id, claim, Math.max(0, now - askedAt));
    }
  }
}
