/**
 * The jobs of a service with two instances, which share one due time.
 *
 * - `schedule-once`: a job without retries starts no run twice, and none that it has reported as
 *   skipped. A lost record is no excuse.
 * - `schedule-reported`: each due run starts, or a warning reports it. If both instances are lost,
 *   so is the history. A daily run is then reported as possibly missed, and a frequent one is not
 *   reported (rule 15.31).
 * - `schedule-done`: the job with retries starts. So do the others, unless the story says that the
 *   surviving instance cannot know whether they have.
 */

import type { Schedule, ScheduledRun } from '../../../src/peer/api/schedule.ts';
import type { SimProcess } from '../../../src/sim/index.ts';
import { type DeployedRun, isReady } from './deployed-run.ts';
import { DueRunCheck, reportMs } from './due-run-check.ts';
import { isAlive, reach } from './job-terms.ts';

const minuteMs = 60_000;
const dayMs = 86_400_000;

/** Time for an instance's steps, including one that fails and is repeated (rule 15.19). */
const promptMs = 3_000;

interface Settings {
  readonly name: string;
  readonly periodMs: number;
  readonly hasEarlierRun: boolean;
  readonly retries?: number;
}

const settings: readonly Settings[] = [
  { name: 'daily', periodMs: dayMs, hasEarlierRun: true },
  { name: 'first-run', periodMs: dayMs, hasEarlierRun: false },
  { name: 'frequent', periodMs: minuteMs, hasEarlierRun: true },
  { name: 'retried', periodMs: dayMs, hasEarlierRun: true, retries: 2 },
];

interface Job extends Settings {
  readonly runs: DueRunCheck;
}

/** Why a daily job without retries need not start its run. */
interface Excuses {
  /** A lost voter may have started the run, so any report is enough. */
  readonly isInDoubt: boolean;
  /** An outage may have begun between the run's record and its start, which counts as a failure. */
  readonly mayBeInterrupted: boolean;
}

export class PairedJobs {
  readonly #run: DeployedRun;
  readonly #jobs: readonly Job[];
  readonly #schedules = new Map<Schedule, SimProcess>();
  readonly #due: number;
  readonly #incident: string;
  /** When each process scheduled its jobs. */
  readonly #calledAt = new Map<SimProcess, number>();
  /** No instance that was waiting for an earlier due time has survived the faults. */
  #knownSince = 0;

  /**
   * Schedules the jobs on every instance, and gives them their earlier run.
   *
   * @param incident describes the story's faults in a failure message
   */
  constructor(run: DeployedRun, incident: string) {
    const { deployment, sim } = run;
    this.#run = run;
    this.#incident = incident;
    this.#jobs = settings.map((job) => ({ ...job, runs: new DueRunCheck(run, job.name) }));
    this.#due = Math.ceil(this.#wall / 1_000) * 1_000 + 55_000;
    const { peer } = sim.random.pick(deployment.instances);
    deployment.run((process) => {
      this.#calledAt.set(process, process.wall());
      const start = async (job: Job): Promise<void> => {
        const schedule = this.#schedule(process, job);
        if (job.hasEarlierRun && process.peer === peer) await schedule.run();
      };
      return Promise.all(this.#jobs.map(start));
    });
  }

  /** The time since the due time. It is negative until then. */
  get offsetMs(): number {
    return this.#wall - this.#due;
  }

  /** Waits until `offsetMs` after the due time, unless that has passed. */
  at(offsetMs: number): Promise<void> {
    return this.#run.sim.sleep(Math.max(0, offsetMs - this.offsetMs));
  }

  /** Notes which instances have survived. A later deploy must keep what they know. */
  onFaultsEnded(): void {
    const survivors = [...this.#calledAt].filter(([process]) => isAlive(this.#run.sim, process));
    this.#knownSince = Math.min(this.#wall, ...survivors.map(([, calledAt]) => calledAt));
  }

  /** Gives the instances time to act, accounts for each due run, and stops the jobs. */
  async check({ isInDoubt, mayBeInterrupted }: Excuses): Promise<void> {
    const { deployment, sim } = this.#run;
    await this.#run.until(() => deployment.instances.every(isReady), 120);
    await this.at(0);
    // The locks of a crashed instance must expire first.
    await sim.sleep(sim.mesh.lease);
    // The frequent job must resume with its first run after the recovery.
    const resumesAt = this.#due + Math.ceil(this.offsetMs / minuteMs) * minuteMs;
    await this.at(Math.max(this.offsetMs + reportMs, resumesAt - this.#due) + promptMs);
    for (const job of this.#jobs) {
      const { periodMs, retries, runs } = job;
      for (let due = this.#due; due <= resumesAt; due += periodMs) {
        const isDaily = periodMs === dayMs;
        if (due <= this.#knownSince && (!isDaily || runs.isSuspected(due))) continue;
        const isExcused = isInDoubt || (mayBeInterrupted && runs.hasFailed(due));
        const isOwed = isDaily ? retries !== undefined || !isExcused : due === resumesAt;
        if (isOwed) this.#check('done', runs.hasStarted(due), job, `${due} has not started`);
        runs.require(due);
        const isSpared = isDaily && runs.hasStarted(due) && runs.skipsOf(due) > 0;
        reach(sim, 'a run of a lost voter was not repeated', isSpared);
      }
    }
    const running = [...this.#schedules].filter(([, process]) => isAlive(sim, process));
    await Promise.all(running.map(([job, { sleep }]) => sleep(0).then(job.stop)));
  }

  #schedule(process: SimProcess, job: Job): Schedule {
    const { name, periodMs, retries, runs } = job;
    const work = async (run: ScheduledRun): Promise<void> => {
      const due = run.due.getTime();
      const what = `${process.id} starts ${due}`;
      if (retries === undefined) {
        this.#check('once', !runs.hasStarted(due), job, `${what} again`);
        this.#check('once', runs.skipsOf(due) === 0, job, `${what}, which was reported as skipped`);
      }
      runs.onStart(due);
      if (process.random() < 0.7)
        await process.sleep(2_000 * process.random(), { signal: run.signal });
    };
    const at = new Date(this.#due);
    const time = periodMs === dayMs ? `${at.getUTCMinutes()} ${at.getUTCHours()}` : '* *';
    runs.watch(process);
    const cron = `${at.getUTCSeconds()} ${time} * * *`;
    const schedule = process.peer.schedule(name, cron, work, { retries });
    this.#schedules.set(schedule, process);
    return schedule;
  }

  get #wall(): number {
    return this.#run.sim.node(0).clock.wall;
  }

  #check(check: 'once' | 'done', isTrue: boolean, job: Job, message: string): void {
    const story = `Job ${job.name} (${this.#incident})`;
    this.#run.check(`schedule-${check}`, isTrue, `${story}: ${message}`);
  }
}
