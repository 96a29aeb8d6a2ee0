/** Each instance's schedules, with work that throws or hangs. Faults can target their runs. */

import type { Schedule, ScheduledRun } from '../../../src/peer/api/schedule.ts';
import type { Sim, SimNode, SimProcess } from '../../../src/sim/index.ts';
import { crashWindowMs, isAlive, reach } from './job-terms.ts';
import type { JudgedRun } from './judged-run.ts';
import { periodMs, ScheduleCheck, type Settings } from './schedule-check.ts';
import { SignalCheck } from './signal-check.ts';

/** The attempt is on its way to the voters, the work has begun, or its end is on its way. */
export type Moment = 'write' | 'work' | 'end';

const jobs: Readonly<Record<string, Settings>> = {
  plain: { second: 0, retries: 0, catchUp: undefined, maxHold: undefined },
  retried: { second: 0, retries: 2, catchUp: undefined, maxHold: 8_000 },
  'caught-up': { second: 0, retries: 2, catchUp: 45_000, maxHold: 8_000 },
};

export class ScheduledJobs {
  readonly sim: Sim;
  /** What the processes that start from now on do otherwise. */
  release: Partial<Settings> = {};
  readonly #jobs: readonly { name: string; settings: Settings; check: ScheduleCheck }[];
  readonly #schedules = new Map<Schedule, SimProcess>();
  readonly #signals: SignalCheck;
  readonly #ending = new AbortController();
  #aim: { name: string; moment: Moment; hit(node: SimNode): void } | null = null;

  constructor(run: JudgedRun) {
    this.sim = run.sim;
    this.#signals = new SignalCheck(run);
    this.#jobs = Object.entries(jobs).map(([name, settings]) => {
      const check = new ScheduleCheck(run, name, (process) => this.#pass(name, 'write', process));
      return { name, settings, check };
    });
  }

  /** The program of each instance. */
  serve(process: SimProcess): void {
    if (this.#ending.signal.aborted || process.signal.aborted) return;
    let wasBlocked = false;
    process.peer.on('warning', ({ cause, type }) => {
      wasBlocked ||= type === 'job-late' && cause !== undefined;
    });
    for (const { check, name, settings } of this.#jobs) {
      const { second, ...options } = { ...settings, ...this.release };
      const work = async (run: ScheduledRun): Promise<void> => {
        const start = check.onStart(process, run);
        reach(this.sim, 'an attempt followed an error of the mesh', wasBlocked);
        this.#pass(name, 'work', process);
        try {
          await this.#work(process, run, options.maxHold);
          run.signal.throwIfAborted();
          start.state = 'succeeded';
        } catch (error) {
          start.state = 'failed';
          throw error;
        } finally {
          this.#pass(name, 'end', process);
        }
      };
      check.onCall(process, { second, ...options });
      const when = second === 0 ? periodMs : `${second} * * * * *`;
      const watched = this.#signals.watch(
        { node: process.id, name, abortsAfter: 'an error' },
        work,
      );
      this.#schedules.set(process.peer.schedule(name, when, watched, options), process);
    }
  }

  /** Checks the jobs during a story, and through one more due time. Then stops them. */
  async judge(story: Promise<void>): Promise<void> {
    const { sim } = this;
    const watch = async (): Promise<void> => {
      while (!this.#ending.signal.aborted) {
        const crashRetries = this.#jobs.flatMap(({ check }) => check.crashRetries);
        for (const { check } of this.#jobs) check.look(crashRetries);
        await sim.sleep(250);
      }
    };
    await Promise.race([watch(), story.then(() => sim.sleep(periodMs + 15_000))]);
    this.#ending.abort();
    const running = [...this.#schedules].filter(([, process]) => isAlive(sim, process));
    await Promise.all(running.map(([job, { sleep }]) => sleep(0).then(job.stop)));
  }

  /** Waits for a moment of a run. @returns the node of that run */
  async at(
    moment: Moment = this.sim.random.pick(['write', 'work', 'work', 'end']),
    name: string = this.sim.random.pick(this.#jobs).name,
  ): Promise<SimNode> {
    const node = await new Promise<SimNode>((hit) => {
      this.#aim = { name, moment, hit };
    });
    // The node ends its turn first.
    await this.sim.sleep(0);
    return node;
  }

  /** Waits until the clock of a node next shows this second of a minute. */
  atSecond({ clock }: SimNode, second: number): Promise<void> {
    return this.sim.sleep(periodMs - ((clock.wall - second * 1_000) % periodMs));
  }

  /** Tells the checks of a fault that may cost locks, and lasts for `ms`. */
  harm(ms: number): void {
    for (const { check } of this.#jobs) check.onHarm(ms);
  }

  /**
   * Tells the checks that a node crashes now. If that loses the mesh, a default job may report the
   * runs that the node may have started (rule 15.8).
   *
   * @param silentMs for how long nothing shows that the node has crashed
   */
  doubt({ clock }: SimNode, silentMs = 0): void {
    // A link that closes can have lost the records of the last lease period.
    const from = silentMs > 0 ? -Infinity : clock.wall - this.sim.mesh.lease;
    for (const { check } of this.#jobs) check.onDoubt(from, clock.wall + silentMs + crashWindowMs);
  }

  /** From now on, a lost record excuses no second start. */
  requireRecords(): void {
    for (const { check } of this.#jobs) check.mayLoseRecord = false;
  }

  jump(node: SimNode, ms: number): void {
    // Only a step forward ends leases (rule 6.7).
    if (ms > 0) this.harm(0);
    node.clock.jump(ms);
    for (const { check } of this.#jobs) check.onJump(node.id, ms);
  }

  async suspend(nodes: readonly SimNode[], ms: number): Promise<void> {
    this.harm(ms);
    for (const node of nodes) node.suspend(ms);
    await this.sim.sleep(ms);
    for (const { check } of this.#jobs) for (const { id } of nodes) check.onJump(id, ms);
  }

  /** Work that hangs ignores its signal. Without `maxHold`, it outlasts the next due time. */
  async #work(
    { random, sleep }: SimProcess,
    { signal }: ScheduledRun,
    maxHold = periodMs,
  ): Promise<void> {
    if (random() < 0.08) await sleep(1.2 * maxHold, { signal: this.#ending.signal });
    else await sleep(3_000 * random(), { signal });
    if (random() < 0.2) throw new Error('The work fails');
  }

  #pass(name: string, moment: Moment, { id }: SimProcess): void {
    if (this.#aim?.name === name && this.#aim.moment === moment) this.#aim.hit(this.sim.node(id));
  }
}
