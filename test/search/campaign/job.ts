/** One job that all instances call, and the `jobs` check for its runs (section 15). */

import { type Lock, OverloadedError, type PeerWarning } from '../../../src/peer/index.ts';
import type { SimProcess } from '../../../src/sim/index.ts';
import { isAlive, mayFail, mayRepeat, reach, type Terms } from './job-terms.ts';

/**
 * What the scheduler passes. `interval` passes nothing, and each process has its own phase. With
 * `due or nothing`, every second node passes the due time, as in a deploy that adds it.
 */
export type JobKind =
  'due' | 'text' | 'coordinator' | 'nothing' | 'new Date()' | 'interval' | 'due or nothing';

export interface JobPlan {
  readonly name?: string;
  readonly kind: JobKind;
  readonly rememberMs: number;
  readonly workMs: number;
  readonly overlap: boolean;
}

/** How early a call may be for its due time (rule 15.2). */
const earlyMs = 500;

/** One call to the job. `atMs` and `endedMs` use the simulator's clock, not a process's clock. */
interface Call {
  readonly process: SimProcess;
  /** Identifies the call's occurrence. */
  readonly due: number;
  readonly atMs: number;
  end: { readonly atMs: number; readonly hasFailed: boolean } | null;
  work: { readonly atMs: number; endedMs: number; holds(): boolean } | null;
}

export class Job {
  readonly name: string;
  readonly plan: JobPlan;
  readonly #terms: Terms;
  readonly #calls: Call[] = [];

  constructor(terms: Terms, plan: JobPlan) {
    this.name = plan.name ?? `job with ${plan.kind}`;
    this.plan = plan;
    this.#terms = terms;
  }

  /** Whether each call passes its occurrence. Otherwise, a call may depend on its clock. */
  get isNamed(): boolean {
    return ['due', 'text', 'coordinator'].includes(this.plan.kind);
  }

  get fires(): readonly number[] {
    return [...new Set(this.#calls.map(({ due }) => due))];
  }

  get runs(): number {
    return this.#calls.filter(({ work }) => work !== null).length;
  }

  get isBusy(): boolean {
    const isOpen = ({ end, work }: Call): boolean => end === null || work?.endedMs === Infinity;
    return this.#calls.some((call) => isOpen(call) && isAlive(this.#terms.sim, call.process));
  }

  /** @param scheduled the due time or ID that the scheduler knows, and may not pass */
  async call(process: SimProcess, scheduled: number): Promise<void> {
    const terms = this.#terms;
    const latest = Math.floor((process.wall() + earlyMs) / terms.periodMs) * terms.periodMs;
    const due = this.#passesDue(process) ? scheduled : latest;
    const call: Call = { process, due, atMs: terms.sim.now, end: null, work: null };
    this.#calls.push(call);
    let isReported = false;
    const onWarning = (warning: PeerWarning): void => {
      isReported ||= terms.faultLevel !== 'steady' && this.#reportsLostRun(warning, due);
    };
    process.peer.on('warning', onWarning);
    try {
      await this.#fire(call);
      // The coordinator of a closing peer answers false, and does not throw.
      call.end = { atMs: terms.sim.now, hasFailed: process.signal.aborted || isReported };
    } catch (error) {
      call.end = { atMs: terms.sim.now, hasFailed: true };
      // Only a string key needs a new record for each occurrence.
      const isFull = error instanceof OverloadedError && this.plan.kind === 'text';
      reach(terms.sim, 'a voter had no room for a fire', isFull);
      const isExcused = isFull || mayFail(terms, process, error);
      this.#check(isExcused, `fails on ${process.id} with ${error}`);
    } finally {
      process.peer.off('warning', onWarning);
    }
  }

  judge(): void {
    this.#check(!this.isBusy, 'has a call that never settles');
    const fires = this.fires.map((due) => this.#calls.filter((call) => call.due === due));
    const { sim, periodMs } = this.#terms;
    for (const [first, next] of fires) {
      const apartMs = first && next ? next.atMs - first.atMs : 0;
      reach(sim, 'instances called half a period apart', apartMs > periodMs / 2);
    }
    for (const calls of fires) this.#judgeFire(calls);
  }

  #passesDue(process: SimProcess): boolean {
    const isEven = this.#terms.sim.nodes.findIndex(({ id }) => id === process.id) % 2 === 0;
    return this.isNamed || (this.plan.kind === 'due or nothing' && isEven);
  }

  /** Whether the warning says that lost voters may have run this occurrence (rule 15.8). */
  #reportsLostRun({ due: skipped, job, message }: PeerWarning, due: number): boolean {
    if (!job?.endsWith(this.name) || !message.includes('the mesh lost its voters')) return false;
    if (this.plan.kind === 'text') return message.includes(`"fire ${due}"`);
    return skipped?.getTime() === due;
  }

  async #fire(call: Call): Promise<void> {
    const { due, process } = call;
    const { kind, overlap, rememberMs: remember } = this.plan;
    if (kind === 'coordinator') {
      const coordinator = process.peer.runCoordinator({ overlap });
      const key = `${this.name}:${new Date(due).toISOString()}`;
      if (!(await coordinator.shouldRun(key, remember))) return;
      await this.#work(call, () => this.#terms.faultLevel === 'steady' && !process.signal.aborted);
      return coordinator.onComplete(key);
    }
    const work = (lock: Lock): Promise<void> => this.#work(call, () => lock.held);
    const { periodMs } = this.#terms;
    const timing = kind === 'nothing' ? `*/${periodMs / 1_000} * * * * *` : periodMs;
    const per = this.isNamed ? 'id' : timing;
    const fire = process.peer.singleton(this.name, work, { per, overlap, remember });
    if (kind === 'new Date()') await fire(new Date(process.wall()));
    else if (kind === 'text') await fire(`fire ${due}`);
    else await fire(this.#passesDue(process) ? due : undefined);
  }

  async #work(call: Call, holds: () => boolean): Promise<void> {
    const { sim } = this.#terms;
    const { id, random, sleep } = call.process;
    const rival = this.#calls.find(({ process, work }) => {
      const isRunning = work?.endedMs === Infinity && isAlive(sim, process);
      return !this.plan.overlap && isRunning && work.holds();
    });
    const isAlone = rival === undefined || !holds();
    this.#check(isAlone, `runs on ${id} while it runs on ${rival?.process.id}`);
    call.work = { atMs: sim.now, endedMs: Infinity, holds };
    await sleep(this.plan.workMs * random());
    call.work.endedMs = sim.now;
  }

  #judgeFire(calls: readonly Call[]): void {
    const { sim } = this.#terms;
    const [first, ...others] = calls.filter(({ work }) => work !== null);
    const skipped = calls.filter(({ end, work }) => work === null && end?.hasFailed === false);
    const keptMs = this.plan.kind === 'text' ? 0.98 * this.plan.rememberMs : Infinity;
    const again = others.find(({ atMs }) => first && atMs - first.atMs < keptMs);
    const twice = `runs occurrence ${again?.due} on ${first?.process.id} and ${again?.process.id}`;
    this.#check(again === undefined || mayRepeat(this.#terms), twice);
    if (first !== undefined || skipped.length === 0) return;
    const isOverlap = calls.some((call) => this.#meetsRun(call));
    // A peer that shuts down gracefully withdraws its run.
    const isSteady = this.#terms.faultLevel === 'steady';
    const hasFailed = calls.some((call) => isCutShort(call) && !(isSteady && call.end));
    reach(sim, 'a fire was skipped for an overlap', isOverlap && !hasFailed);
    reach(sim, 'a fire was known after its winner had failed', hasFailed && !isOverlap);
    this.#check(isOverlap || hasFailed, `skips occurrence ${skipped[0]?.due} on all instances`);
  }

  /** Whether an earlier run may have held the job's lock during a call (rule 15.6). */
  #meetsRun(call: Call): boolean {
    const { periodMs, faultLevel } = this.#terms;
    if (this.plan.overlap) return false;
    // A release takes time to arrive, and a lock outlasts a process that has failed.
    return this.#calls.some((other) => {
      if (other.due === call.due || (other.work === null && !isCutShort(other))) return false;
      const isOrderly = faultLevel === 'steady' && other.end?.hasFailed === false;
      const freeMs = isOrderly ? (other.work?.endedMs ?? 0) + periodMs / 10 : Infinity;
      return other.atMs <= (call.end?.atMs ?? Infinity) && call.atMs <= freeMs;
    });
  }

  #check(isTrue: boolean, what: string): void {
    this.#terms.check('jobs', isTrue, `The ${this.name} ${what}`);
  }
}

/** Whether a call may have recorded its occurrence, but failed before starting its work. */
function isCutShort({ end, work }: Call): boolean {
  return work === null && end?.hasFailed !== false;
}
