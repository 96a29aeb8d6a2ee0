/** Jobs without retries that share one due time, around which a story restarts instances. */

import type { Schedule, ScheduledRun } from '../../../src/peer/api/schedule.ts';
import type { SimNode, SimProcess } from '../../../src/sim/index.ts';
import { type DeployedRun, isReady } from './deployed-run.ts';
import { DueRunCheck, reportMs } from './due-run-check.ts';
import { isAlive, reach } from './job-terms.ts';

const minuteMs = 60_000;
const dayMs = 86_400_000;

/** Time for an instance's steps, including one that fails and is repeated (rule 15.19). */
const promptMs = 3_000;

/** Rule 15.16. */
const graceMs = 600_000;

interface Settings {
  readonly name: string;
  readonly periodMs: number;
  readonly hasEarlierRun: boolean;
  readonly catchUp?: 0;
}

const settings: readonly Settings[] = [
  { name: 'daily', periodMs: dayMs, hasEarlierRun: true },
  { name: 'first-run', periodMs: dayMs, hasEarlierRun: false },
  { name: 'frequent', periodMs: minuteMs, hasEarlierRun: true },
  { name: 'punctual', periodMs: dayMs, hasEarlierRun: true, catchUp: 0 },
];

interface Job extends Settings {
  readonly runs: DueRunCheck;
  /** The due times whose work has started and has not returned. */
  readonly unfinished: Set<number>;
}

/**
 * What a story has put the jobs through, which determines what is guaranteed.
 *
 * - `graceful`: the latest run starts, and each skipped run is reported exactly once.
 * - `crash`: each run starts or is reported. An interrupted run is reported as failed.
 * - `lost-saves`: each run starts or is reported. A run that started can be reported as skipped.
 * - `lost-history`: a daily run starts, or is at least reported as possibly missed.
 */
export type Incident = 'graceful' | 'crash' | 'lost-saves' | 'lost-history';

export class DefaultJobs {
  readonly #run: DeployedRun;
  readonly #jobs: readonly Job[];
  readonly #schedules = new Map<Schedule, SimProcess>();
  /** The ids of the instances that schedule nothing. */
  readonly #idle = new Set<string>();
  /** The processes that run their startup code, such as migrations, and have no schedules yet. */
  readonly #starting = new Set<SimProcess>();
  #due = 0;
  /** The peer that gives the jobs their earlier run, with `job.run()`. */
  #firstPeer: SimProcess['peer'] | undefined;

  constructor(run: DeployedRun) {
    this.#run = run;
    this.#jobs = settings.map((job) => {
      return { ...job, runs: new DueRunCheck(run, job.name), unfinished: new Set() };
    });
  }

  /** Starts one to four instances. The jobs are due about 40 s later. */
  async deploy(): Promise<void> {
    const { deployment, sim } = this.#run;
    await this.#run.warm(sim.random.pick([1, 2, 3, 4]));
    const [first, ...others] = sim.random.shuffled(deployment.instances);
    const idleShare = sim.random.pick([0.3, 1]);
    for (const { id } of others) if (sim.random.chance(idleShare)) this.#idle.add(id);
    this.#due = Math.ceil(this.#wall / 1_000) * 1_000 + 45_000;
    this.#firstPeer = first?.peer;
    let startupMsMax = 0;
    deployment.run(async (process) => {
      if (startupMsMax > 0) await this.#startUp(process, startupMsMax * process.random());
      if (this.#idle.has(process.id) || process.signal.aborted) return;
      await Promise.all(this.#jobs.map((job) => this.#schedule(process, job)));
    });
    await this.#run.pass(5);
    startupMsMax = sim.random.pick([0, 0, minuteMs]);
  }

  async #startUp(process: SimProcess, ms: number): Promise<void> {
    this.#starting.add(process);
    await process.peer.ready().then(() => process.sleep(ms), ignoreClose);
    this.#starting.delete(process);
  }

  areScheduledOn({ id }: SimNode): boolean {
    return !this.#idle.has(id);
  }

  /** Adds an instance that runs the same program as `old`. */
  addSuccessor(old: SimNode): SimNode {
    const node = this.#run.deployment.add();
    if (!this.areScheduledOn(old)) this.#idle.add(node.id);
    return node;
  }

  /** Waits until `offsetMs` after the due time, unless that has passed. */
  at(offsetMs: number): Promise<void> {
    return this.#run.sim.sleep(Math.max(0, this.#due + offsetMs - this.#wall));
  }

  /** Gives the instances time to act, accounts for each due run, and stops the jobs. */
  async check(incident: Incident): Promise<void> {
    const { deployment, sim } = this.#run;
    await this.#run.until(() => deployment.instances.every(isReady), 120);
    await this.#run.until(() => ![...this.#starting].some((it) => isAlive(sim, it)), 120);
    await this.at(0);
    const readyAt = Math.max(this.#due, this.#wall);
    // Across hosts, the locks of a crashed instance must expire first.
    const expiryMs = incident === 'graceful' || this.#run.isFolder ? 0 : sim.mesh.lease;
    await sim.sleep(expiryMs + reportMs + promptMs);
    for (const job of this.#jobs) {
      for (let due = this.#due; due <= readyAt; due += job.periodMs) {
        this.#requireReport(job, due, incident);
        const isLatest = due + job.periodMs > readyAt + promptMs;
        // The ten minutes count from the first missed run (rule 15.29).
        const isOwed = isLatest && job.catchUp !== 0 && readyAt - this.#due < graceMs;
        if (incident === 'graceful' && isOwed)
          this.#check('done', job.runs.hasStarted(due), job, `${due} has not started`);
      }
    }
    const running = [...this.#schedules].filter(([, process]) => isAlive(sim, process));
    await Promise.all(running.map(([job, { sleep }]) => sleep(0).then(job.stop)));
  }

  #requireReport(job: Job, due: number, incident: Incident): void {
    const { hasEarlierRun, periodMs, runs, unfinished } = job;
    const skips = runs.skipsOf(due);
    const isUnstarted = !runs.hasStarted(due);
    reach(this.#run.sim, 'a missed run was reported', isUnstarted && skips > 0);
    reach(this.#run.sim, 'an unsaved run was not repeated', !isUnstarted && skips > 0);
    // A job has no file before its first run, so a crash can erase all that is known about it.
    if (incident === 'lost-history' || (incident !== 'graceful' && !hasEarlierRun)) {
      const isSuspected = runs.isSuspected(due);
      reach(this.#run.sim, 'a run was reported without history', isUnstarted && isSuspected);
      if (periodMs > graceMs && !isSuspected) runs.require(due);
      return;
    }
    runs.require(due);
    if (incident === 'lost-saves') return;
    const verb = isUnstarted ? 'has not started' : 'has started';
    const what = `${due} ${verb}, with ${skips} job-skipped warnings`;
    this.#check('reported', skips <= (isUnstarted ? 1 : 0), job, what);
    if (unfinished.has(due))
      this.#check('reported', runs.hasFailed(due), job, `${due} crashed without a warning`);
  }

  async #schedule(process: SimProcess, job: Job): Promise<void> {
    const { sim } = this.#run;
    const { catchUp, name, runs, unfinished } = job;
    const calledAt = process.wall();
    const runsManually = job.hasEarlierRun && process.peer === this.#firstPeer;
    const work = async (run: ScheduledRun): Promise<void> => {
      const due = run.due.getTime();
      const isLate = due <= calledAt && due >= this.#due;
      const what = `${process.id} starts ${due}`;
      this.#check('once', !runs.hasStarted(due), job, `${what} again`);
      this.#check('once', runs.skipsOf(due) === 0, job, `${what}, which was reported as skipped`);
      this.#check('once', !isLate || calledAt - due < (catchUp ?? graceMs), job, `${what} late`);
      this.#check('once', due >= this.#due || runsManually, job, `${what}, before the job existed`);
      reach(sim, 'a first run started late', isLate && !job.hasEarlierRun);
      runs.onStart(due);
      unfinished.add(due);
      if (process.random() < 0.7)
        await process.sleep(2_000 * process.random(), { signal: run.signal });
      unfinished.delete(due);
    };
    const at = new Date(this.#due);
    const time = job.periodMs === dayMs ? `${at.getUTCMinutes()} ${at.getUTCHours()}` : '* *';
    runs.watch(process);
    const schedule = process.peer.schedule(name, `${at.getUTCSeconds()} ${time} * * *`, work, {
      catchUp,
    });
    this.#schedules.set(schedule, process);
    if (runsManually) await schedule.run();
  }

  get #wall(): number {
    return this.#run.sim.node(0).clock.wall;
  }

  #check(check: 'once' | 'done' | 'reported', isTrue: boolean, job: Job, message: string): void {
    this.#run.check(`schedule-${check}`, isTrue, `Job ${job.name}: ${message}`);
  }
}

function ignoreClose(): void {}
