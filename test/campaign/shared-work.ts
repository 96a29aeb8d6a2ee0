/** Work that all instances call with `runOnce`, and the check `run-once` (rule 15.9). */

import type { SimProcess } from '../../src/sim/index.ts';
import { isAlive, mayFail, mayRepeat, reach, type Terms } from './job-terms.ts';

/** Times are true times. The result of the work is the index of its call. */
interface Call {
  readonly process: SimProcess;
  readonly atMs: number;
  isOpen: boolean;
  work: { readonly atMs: number; end: { atMs: number; hasThrown: boolean } | null } | null;
  /** Whether it is certain that its result has reached the voters. */
  isShared: boolean;
}

export class SharedWork {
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

  async call(process: SimProcess): Promise<void> {
    const { periodMs, sim } = this.#terms;
    const call: Call = { process, atMs: sim.now, isOpen: true, work: null, isShared: false };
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
      this.#onResult(call, await process.peer.runOnce('work', work, { keep: this.#keepMs }));
    } catch (error) {
      const isExcused = error === failure || mayFail(this.#terms, process, error);
      this.#check(isExcused, `fails on ${process.id} with ${error}`);
    }
    call.isOpen = false;
  }

  judge(): void {
    const { periodMs, sim, weather } = this.#terms;
    this.#check(!this.isBusy, 'has a call that does not end');
    const runs = this.#calls.flatMap(({ work, ...call }) => (work ? { ...call, work } : []));
    runs.sort((one, other) => one.work.atMs - other.work.atMs);
    for (const [at, { isShared, process, work }] of runs.entries()) {
      const next = runs[at + 1];
      if (next === undefined) return;
      const hasWaited = next.atMs < (work.end?.atMs ?? next.work.atMs);
      reach(sim, 'a waiter ran the work after a crash', hasWaited && work.end === null);
      reach(sim, 'a waiter ran the work after a throw', hasWaited && work.end?.hasThrown === true);
      const ageMs = next.atMs - (work.end?.atMs ?? 0);
      // A call that reaches no voter for a lease beyond `keep` may find no record (rule 14.8).
      const waitedMs = next.work.atMs - (work.end?.atMs ?? 0);
      const isGone = weather !== 'steady' && waitedMs > 0.98 * (this.#keepMs + periodMs);
      const isOwed = isShared && !isGone && !mayRepeat(this.#terms);
      const isEarly = isOwed && ageMs < 0.98 * this.#keepMs - 5;
      const when = `${Math.round(ageMs)} ms after the result of ${process.id}`;
      this.#check(!isEarly, `runs for a call of ${next.process.id}, which was made ${when}`);
    }
  }

  #onResult(call: Call, result: number): void {
    const { periodMs, weather } = this.#terms;
    const { id, peer, signal } = call.process;
    const winner = this.#calls[result];
    const end = winner?.work?.end;
    const isResult = end?.hasThrown === false && (call.work === null || winner === call);
    this.#check(isResult, `gives ${id} the wrong result ${result}`);
    if (!winner || !end) return;
    winner.isShared ||= winner.process.peer !== peer || (weather === 'steady' && !signal.aborted);
    // The age of a record leaves out its time in transit, which only a fault makes long.
    const ageMs = Math.round(call.atMs - end.atMs);
    const isFresh = weather !== 'steady' || ageMs < this.#keepMs + periodMs;
    this.#check(isFresh, `gives ${id} a result that is ${ageMs} ms old`);
  }

  #check(isTrue: boolean, what: string): void {
    this.#terms.check('run-once', isTrue, `The work with keep ${this.#keepMs} ${what}`);
  }
}
