/**
 * Work that all instances call with `runOnce`, and the `run-once` check (rule 15.9).
 *
 * Unless the story's `faultLevel` is `steady`, a call may miss a result if it has waited for a
 * lease period beyond its `keep` (rule 14.8).
 */

import type { SimProcess } from '../../../src/sim/index.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { isAlive, mayFail, mayRepeat, reach, type Terms } from './job-terms.ts';

/** Times are true times. The result of the work is the index of its call. */
interface Call {
  readonly process: SimProcess;
  readonly atMs: number;
  readonly keepMs: number;
  isOpen: boolean;
  work: { readonly atMs: number; end: { atMs: number; hasThrown: boolean } | null } | null;
  /** Since when it is certain that its result has reached the voters. */
  sharedAtMs: number;
}

/** What the manual allows beyond `keep`, on the networks of the stories. */
const networkMs = 100;
const replacedMs = 1_000;

export class SharedWork {
  /** Whether a node reaches the voters, and so must learn of a replacement. */
  hasVoters: (id: string) => boolean = () => this.#terms.faultLevel === 'steady';
  readonly #terms: Terms;
  readonly #keepMs: number;
  readonly #calls: Call[] = [];

  constructor(terms: Terms, keepMs: number) {
    this.#terms = terms;
    this.#keepMs = keepMs;
  }

  get isBusy(): boolean {
    return this.#calls.some(({ isOpen, process }) => isOpen && isAlive(this.#terms.sim, process));
  }

  /** The node on which the work runs now. */
  get worker(): string | undefined {
    const works = ({ process, work }: Call): boolean =>
      work?.end === null && isAlive(this.#terms.sim, process);
    return this.#calls.find(works)?.process.id;
  }

  async call(process: SimProcess, keepMs: number = this.#keepMs): Promise<void> {
    const { periodMs, sim } = this.#terms;
    const call: Call = {
      process,
      atMs: sim.now,
      keepMs,
      isOpen: true,
      work: null,
      sharedAtMs: Infinity,
    };
    const index = this.#calls.push(call) - 1;
    const failure = new Error(`The work of call ${index} has failed`);
    const work = async (): Promise<number> => {
      this.#check(call.work === null, `runs twice for one call of ${process.id}`);
      call.work = { atMs: sim.now, end: null };
      await process.sleep(periodMs * process.random());
      call.work.end = { atMs: sim.now, hasThrown: process.random() < 0.3 };
      if (call.work.end.hasThrown) throw failure;
      return index;
    };
    try {
      this.#onResult(call, await process.peer.runOnce('work', work, { keep: keepMs }));
    } catch (error) {
      const isExcused = error === failure || mayFail(this.#terms, process, error);
      this.#check(isExcused, `fails on ${process.id} with ${error}`);
    }
    call.isOpen = false;
  }

  judge(): void {
    const { periodMs, sim, faultLevel } = this.#terms;
    this.#check(!this.isBusy, 'has a call that never settles');
    const runs = this.#calls.flatMap(({ work, ...call }) => (work ? { ...call, work } : []));
    runs.sort((one, other) => one.work.atMs - other.work.atMs);
    for (const [at, { keepMs, process, sharedAtMs, work }] of runs.entries()) {
      const next = runs[at + 1];
      if (next === undefined) return;
      const hasWaited = next.atMs < (work.end?.atMs ?? next.work.atMs);
      reach(sim, 'a waiter ran the work after a crash', hasWaited && work.end === null);
      reach(sim, 'a waiter ran the work after a throw', hasWaited && work.end?.hasThrown === true);
      const ageMs = next.atMs - (work.end?.atMs ?? 0);
      // A call that reaches no voter for a lease beyond `keep` may find no record (rule 14.8).
      const waitedMs = next.work.atMs - (work.end?.atMs ?? 0);
      const isGone = faultLevel !== 'steady' && waitedMs > 0.98 * (keepMs + periodMs);
      const isOwed = sharedAtMs < Infinity && !isGone && !mayRepeat(this.#terms);
      const isEarly = isOwed && ageMs < 0.98 * Math.min(keepMs, next.keepMs) - 5;
      const when = `${Math.round(ageMs)} ms after the result of ${process.id}`;
      this.#check(!isEarly, `runs for a call of ${next.process.id}, which was made ${when}`);
    }
  }

  #onResult(call: Call, result: number): void {
    const { sim, faultLevel } = this.#terms;
    const { id, peer, signal } = call.process;
    const winner = this.#calls[result];
    const end = winner?.work?.end;
    const isResult = end?.hasThrown === false && (call.work === null || winner === call);
    this.#check(isResult, `gives ${id} the wrong result ${result}`);
    if (!winner || !end) return;
    const isShared = winner.process.peer !== peer || (faultLevel === 'steady' && !signal.aborted);
    if (isShared) winner.sharedAtMs = Math.min(winner.sharedAtMs, sim.now);
    this.#checkAge(call, winner, call.atMs - end.atMs);
    const isLater = ({ sharedAtMs, work }: Call): boolean =>
      sharedAtMs < call.atMs - replacedMs && (work?.atMs ?? 0) > end.atMs;
    const isReplaced = this.hasVoters(id) && this.#calls.some(isLater);
    this.#check(!isReplaced, `gives ${id} a result that was replaced over a second ago`);
  }

  #checkAge(call: Call, winner: Call, ageMs: number): void {
    const { sim } = this.#terms;
    // As the manual says, a peer cannot measure this time.
    if (effectsOf(sim)['processes suspended']) return;
    const driftMs = 0.02 * (ageMs + sim.now - call.atMs);
    const lateMs = ageMs - Math.min(call.keepMs, winner.keepMs);
    const what = `gives ${call.process.id} a result that is ${Math.round(ageMs)} ms old`;
    this.#check(lateMs < networkMs + driftMs, what);
  }

  #check(isTrue: boolean, what: string): void {
    this.#terms.check('run-once', isTrue, `The work with keep ${this.#keepMs} ${what}`);
  }
}
