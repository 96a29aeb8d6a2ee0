/** The program that each instance runs in a job story: schedulers, late calls and `runOnce`. */

import { peerParts } from '../../../src/peer/peer-parts.ts';
import type { SimNode, SimProcess } from '../../../src/sim/index.ts';
import { knownRuns } from '../../../src/tools/observer/voter-runs.ts';
import { Job, type JobKind, type JobPlan } from './job.ts';
import { isAlive, reach, type Terms } from './job-terms.ts';
import { SharedWork } from './shared-work.ts';

export const named: readonly JobKind[] = ['due', 'coordinator'];
export const unnamed: readonly JobKind[] = ['nothing', 'new Date()', 'interval'];

/** No story lasts so long. */
const hourMs = 3_600_000;

export class Schedulers {
  /** Each text has its own record, which no later fire writes again. So a loss stays visible. */
  readonly texts: Job;
  readonly work: SharedWork;
  readonly #terms: Terms;
  readonly #jobs: Job[] = [];
  readonly #processes = new Map<string, SimProcess>();
  /** All instances end with the same fire, whatever their clocks show. */
  #lastDue = Infinity;
  #beginsAt = -Infinity;
  #callsWork = false;

  constructor(terms: Terms) {
    const { periodMs, sim } = terms;
    this.#terms = terms;
    this.texts = new Job(terms, { kind: 'text', rememberMs: hourMs, workMs: 0, overlap: true });
    this.work = new SharedWork(terms, periodMs * sim.random.pick([0, 1.5, 4]));
  }

  /** Schedules a job of one of these kinds. Call this before `serve`. */
  add(kinds: readonly JobKind[], plan: Partial<JobPlan> = {}): this {
    const { periodMs, sim } = this.#terms;
    const kind = sim.random.pick(kinds);
    const rememberMs = periodMs * sim.random.pick([kind === 'interval' ? 1.5 : 0.9, 3.5]);
    const workMs = periodMs * sim.random.pick([0, 0.3, 2]);
    const usual = { kind, rememberMs, workMs, overlap: true };
    this.#jobs.push(kind === 'text' ? this.texts : new Job(this.#terms, { ...usual, ...plan }));
    return this;
  }

  /** Each instance also calls `runOnce`, at random times. */
  addWork(): this {
    this.#callsWork = true;
    return this;
  }

  /** All instances begin with the same fire. Otherwise, their start is a deploy of its own. */
  beginTogether(): this {
    this.#beginsAt = Math.max(...this.#terms.sim.nodes.map(({ clock }) => clock.wall));
    return this;
  }

  /** The program. */
  readonly serve = (process: SimProcess): void => {
    this.#processes.set(process.id, process);
    process.peer.on('warning', ({ message, type }) => {
      const isFalse = type === 'records' && this.#terms.faultLevel === 'steady';
      this.#terms.check('jobs', !isFalse, `${process.id} warns without a cause: ${message}`);
    });
    for (const job of this.#jobs) void this.#schedule(process, job);
    if (this.#callsWork) void this.#callWork(process);
  };

  /** A node calls a job. Resolves when the call has ended, or its process has. */
  async fire({ id }: SimNode, due: number, job: Job = this.texts): Promise<void> {
    const { sim } = this.#terms;
    const process = this.#processes.get(id);
    if (process === undefined) return;
    let isOver = false;
    const call = (): Promise<unknown> => job.call(process, due).then(() => (isOver = true));
    void process.sleep(0).then(call);
    await sim.until(() => isOver || !isAlive(sim, process));
  }

  /** A late node calls these texts again. @returns whether there were any, and none of them ran */
  async repeat(node: SimNode, texts: readonly number[] = this.texts.fires): Promise<boolean> {
    const { runs } = this.texts;
    await Promise.all(texts.map((text) => this.fire(node, text)));
    return runs > 0 && this.texts.runs === runs;
  }

  /** The instances call past hours twice, the newest first. These need a page (rule 15.3). */
  async backfill(): Promise<void> {
    const { sim } = this.#terms;
    const job = new Job(this.#terms, { ...this.texts.plan, kind: 'due' });
    const hour = Math.floor(sim.node(0).clock.wall / hourMs);
    const times = Array.from({ length: 66 }, (_, at) => (hour - 2 - at) * hourMs);
    for (const time of [...times, ...times]) await this.fire(sim.random.pick(sim.nodes), time, job);
    job.judge();
  }

  /** Waits for the last fire, and for all calls. The story must have ended its faults. */
  async stop(): Promise<void> {
    const { periodMs, sim } = this.#terms;
    const walls = sim.nodes.filter(({ isUp }) => isUp).map(({ clock }) => clock.wall);
    this.#lastDue = Math.max(...walls);
    await sim.sleep(Math.min(this.#lastDue - Math.min(...walls), 5 * periodMs) + periodMs);
    const parts = [...this.#jobs, this.texts, this.work];
    for (let left = 100; left > 0 && parts.some(({ isBusy }) => isBusy); left -= 1) {
      await sim.sleep(periodMs / 4);
    }
    this.#lastDue = -Infinity;
  }

  judge(): void {
    for (const job of new Set([...this.#jobs, this.texts])) job.judge();
    this.work.judge();
  }

  /** Without faults, a voter knows that the last run of each job has ended (rule 15.7). */
  judgeLastRuns(): void {
    const known = this.#terms.sim.nodes.flatMap(({ peer }) => {
      const driver = peerParts.get(peer)?.core.driver;
      return driver ? knownRuns(driver, driver.time.now) : [];
    });
    for (const { name } of this.#jobs) {
      const hasEnded = known.some(({ end, job }) => job.endsWith(name) && end !== null);
      this.#terms.check('jobs', hasEnded, `No peer knows the outcome of the ${name}`);
    }
  }

  /** After a pause, a scheduler makes up for all fires, or for one, or for none. */
  async #schedule(process: SimProcess, job: Job): Promise<void> {
    const { periodMs, sim } = this.#terms;
    const { random, signal, sleep, wall } = process;
    const isInterval = job.plan.kind === 'interval';
    const phaseMs = isInterval ? wall() % periodMs : 0;
    const habit = isInterval ? 'one' : sim.random.pick(['all', 'one', 'none'] as const);
    const dueAfter = (time: number): number => time - ((time - phaseMs) % periodMs) + periodMs;
    const firstDue = dueAfter(isInterval ? wall() : Math.max(wall(), this.#beginsAt));
    for (let due = firstDue; due <= this.#lastDue;) {
      if (wall() < due) await sleep(due - wall() + 3 * random());
      if (signal.aborted || due > this.#lastDue) return;
      if (wall() < due) continue;
      const isLate = wall() - due > periodMs;
      reach(
        sim,
        'a scheduler made up for a fire without a time',
        isLate && habit === 'all' && !job.isNamed,
      );
      if (!isLate || habit !== 'none') void job.call(process, due - phaseMs);
      if (job.isNamed && random() < 0.2)
        void job.call(process, sim.random.pick([due, ...job.fires]));
      // A clock that jumps by an hour must not flood the run.
      due = habit === 'all' && wall() - due < 20 * periodMs ? due + periodMs : dueAfter(wall());
    }
  }

  async #callWork(process: SimProcess): Promise<void> {
    for (;;) {
      await process.sleep(3 * this.#terms.periodMs * process.random() ** 2);
      if (process.signal.aborted || this.#lastDue !== Infinity) return;
      for (let left = process.random() < 0.3 ? 2 : 1; left > 0; left -= 1)
        void this.work.call(process);
    }
  }
}
