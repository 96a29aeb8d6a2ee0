/** Stories of one job whose disk stalls, whose expression changes, or whose clock is wrong. */

import assert from 'node:assert/strict';
import type { Schedule, ScheduleOptions } from '../../../src/peer/api/schedule.ts';
import { healthAfter } from '../../../src/peer/jobs/records/job-health.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import type { SimProcess } from '../../../src/sim/index.ts';
import type { Process } from '../../../src/sim/world/process.ts';
import { knownRuns } from '../../../src/tools/observer/voter-runs.ts';
import { allowTwoMeshes } from '../../support/rule-checks/run-checks.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { DueRunCheck } from './due-run-check.ts';
import { onFileOperation } from './file-operations.ts';
import { isAlive, reach } from './job-terms.ts';
import { runFilesOf } from './saved-run-check.ts';
import { withGoals } from './story-goals.ts';

const minuteMs = 60_000;
const dayMs = 86_400_000;

/** A job that each process schedules with the settings at its start. */
class Job {
  when: string | number = dayMs;
  options: ScheduleOptions = { catchUp: dayMs };
  fails = false;
  readonly starts: { readonly due: number; readonly attempt: number }[] = [];
  readonly #run: DeployedRun;
  readonly #dueRuns: DueRunCheck;
  readonly #schedules = new Map<Schedule, SimProcess>();

  constructor(run: DeployedRun) {
    this.#run = run;
    this.#dueRuns = new DueRunCheck(run, 'bill');
  }

  async deploy(count: number = this.#run.sim.random.pick([1, 2, 3])): Promise<void> {
    await this.#run.warm(count);
    this.#run.deployment.run((process) => {
      this.#dueRuns.watch(process);
      const schedule = process.peer.schedule(
        'bill',
        this.when,
        ({ attempt, due }) => {
          const isRepeat = this.starts.some((it) => it.due === +due && it.attempt === attempt);
          this.#run.check('schedule-once', !isRepeat, `Attempt ${attempt} of ${+due} is repeated`);
          this.#requireRunsBefore(+due);
          this.starts.push({ due: +due, attempt });
          if (this.fails) throw new Error('The work fails');
        },
        this.options,
      );
      this.#schedules.set(schedule, process);
    });
    await this.#run.pass(2);
  }

  /** Crashes all instances, and starts them again after `meanwhile`. */
  async restart(meanwhile?: () => unknown): Promise<void> {
    const { instances } = this.#run.deployment;
    for (const node of instances) node.crash();
    await meanwhile?.();
    await Promise.all(instances.map((node) => node.restart()));
    await this.#run.until(() => instances.every(isReady), 60);
    await this.#run.pass(2, 4);
  }

  /** Waits until the clock next shows this second of a minute. */
  atSecond(second: number): Promise<void> {
    const { sim } = this.#run;
    const wall = sim.nodes[0]?.clock.wall ?? 0;
    return sim.sleep(minuteMs - ((wall - second * 1_000) % minuteMs));
  }

  requireStarts(count: number): void {
    const what = `Expected ${count} starts, but saw ${JSON.stringify(this.starts)}`;
    this.#run.check('schedule-once', this.starts.length <= count, what);
    this.#run.check('schedule-done', this.starts.length >= count, what);
  }

  async stop(): Promise<void> {
    const running = [...this.#schedules].filter(([, it]) => isAlive(this.#run.sim, it));
    await Promise.all(running.map(([schedule, { sleep }]) => sleep(0).then(schedule.stop)));
  }

  /** Each due time since the previous start must have been reported. */
  #requireRunsBefore(due: number): void {
    const { starts, when } = this;
    if (typeof when !== 'number') return;
    const previous = starts.at(-1)?.due ?? due;
    for (let each = previous + when; each < due; each += when) this.#dueRuns.require(each);
  }
}

/**
 * Delays the disk calls of each new process by `callMs`.
 *
 * @returns a function that stalls the disk
 */
function stallingDisk({ sim }: DeployedRun, callMs = 0): (ms: number) => void {
  const files = runFilesOf(sim);
  if (files === undefined) throw new Error('The story needs single-host mode');
  const directoryOf = files.directoryOf.bind(files);
  let stalledUntil = 0;
  files.directoryOf = (actor) => {
    const sleep = (ms: number, callback: () => void) => (actor as Process).sleep(ms, callback);
    const delayed = async <T>(call: () => Promise<T>): Promise<T> => {
      const ms = Math.max(callMs, stalledUntil - sim.now);
      await new Promise<void>((done) => sleep(ms, done));
      reach(sim, 'a disk call ended late', ms > 1_000);
      return call();
    };
    const directory = directoryOf(actor);
    return {
      ...directory,
      list: (name) => delayed(() => directory.list(name)),
      read: (name) => delayed(() => directory.read(name)),
      append: (name, text) => delayed(() => directory.append(name, text)),
    };
  };
  return (ms) => {
    stalledUntil = sim.now + ms;
  };
}

function story(play: (run: DeployedRun, job: Job) => Promise<void>): Plot {
  return {
    discovery: { source: 'folder' },
    holdsNothing: true,
    isBrief: true,
    async play(run) {
      const job = new Job(run);
      await play(run, job);
      await job.stop();
    },
  };
}

const plots = {
  // The disk stalls at some call of a run, and again during a restart (rules 15.20 and 15.26).
  'schedule-stalled-disk': story(async (run, job) => {
    const stall = stallingDisk(run);
    job.when = minuteMs;
    await job.deploy();
    await job.atSecond(59);
    const before = job.starts.length;
    let calls = run.sim.random.pick([1, 2, 3, 4, 5, 6]);
    onFileOperation(runFilesOf(run.sim) ?? assert.fail('The story needs saved runs'), () => {
      if (--calls === 0) stall(run.ms(5, 15));
    });
    await job.atSecond(3);
    job.requireStarts(before + 1);
    await job.atSecond(35);
    await job.restart(() => stall(run.ms(3, 12)));
    await job.atSecond(3);
    job.requireStarts(before + 2);
  }),
  // Every read takes too long, so each run is saved after its lock is released (rule 15.26).
  'schedule-slow-disk': story(async (run, job) => {
    stallingDisk(run, run.sim.random.pick([1_100, 1_500, 2_000]));
    job.when = minuteMs;
    await job.deploy();
    await job.atSecond(59);
    const before = job.starts.length;
    await job.atSecond(2);
    job.requireStarts(before + 1);
    await job.atSecond(20);
    await job.restart();
    await job.atSecond(55);
    await job.restart(() => job.atSecond(5));
    await job.atSecond(50);
    job.requireStarts(before + 2);
  }),
  // The disk is still stalled when the only instance begins to close (rule 15.26).
  'schedule-saved-in-drain': story(async (run, job) => {
    const stall = stallingDisk(run);
    job.when = minuteMs;
    await job.deploy(1);
    await job.atSecond(59);
    const before = job.starts.length;
    stall(run.sim.random.pick([7_000, 10_000, 13_000]));
    await job.atSecond(4);
    await run.pick('voter').stop({ drain: 10_000 });
    await job.restart();
    await job.atSecond(40);
    job.requireStarts(before + 1);
  }),
  // Two retries and the extra attempt follow a restart with a new timetable (rules 15.15, 15.20).
  'schedule-moved-with-retries': story(async (run, job) => {
    job.options = { catchUp: dayMs, retries: 2, retryDelay: 4_000 };
    job.fails = true;
    await job.deploy();
    job.when = run.sim.random.pick(['1 0 0 * * *', '0 23 * * *', '0 9 * * MON']);
    job.options = { ...job.options, timezone: run.sim.random.pick(['UTC', 'Asia/Kolkata']) };
    await job.restart();
    await run.pass(90);
    job.requireStarts(4);
  }),
  // Rule 15.16.
  'schedule-more-frequent': story(async (_run, job) => {
    await job.deploy();
    await job.atSecond(10);
    job.when = '* * * * *';
    await job.restart();
    job.requireStarts(1);
    await job.restart(() => job.atSecond(10));
    job.requireStarts(2);
  }),
  // The clock is corrected while the service runs, or by the next boot (rule 15.18).
  'schedule-wrong-boot-clock': story(async (run, job) => {
    const { random } = run.sim;
    await job.deploy(1);
    const { clock } = run.pick('voter');
    const ms = random.pick([-300, -2, 2, 300]) * dayMs;
    await run.pass(10, 20);
    // After a full shutdown, tokens follow the wall clock, so they are not ordered between these
    // meshes (rule 13.7). There is only one process, so nothing else is excused.
    allowTwoMeshes(run.sim, 3_600_000);
    await job.restart(() => clock.jump(ms));
    if (random.chance(0.5)) clock.jump(-ms);
    else await job.restart(() => clock.jump(-ms));
    await run.pass(15);
    job.requireStarts(2);
  }),
  // The only survivor was paused during the last run (rule 15.20).
  'schedule-outdated-survivor': story(async (run, job) => {
    job.when = minuteMs;
    await job.deploy(2);
    await job.atSecond(40);
    const before = job.starts.length;
    const voter = run.pick('voter');
    run.pick('member').pause(run.ms(25, 35));
    await job.atSecond(2);
    run.crash(voter, run.ms(20, 25));
    await job.atSecond(40);
    job.requireStarts(before + 1);
  }),
  // Every run fails, so the count must grow across instances and restarts (rules 15.27, 15.28).
  'schedule-keeps-failing': story(async (run, job) => {
    job.when = 10_000;
    job.fails = true;
    await job.deploy();
    await job.atSecond(32);
    await job.restart();
    let throws = 0;
    const work = () => Promise.reject(new Error(`Failure ${++throws}`));
    await Promise.all(
      run.deployment.instances.map((node) =>
        node.run(async ({ peer, sleep }) => {
          const worker = peer.singleton('poller', work, { per: 'always' });
          await sleep(15_000);
          await worker.stop();
        }),
      ),
    );
    await job.stop();
    const counts = await run.pick('voter').run(({ peer }) => failureCounts(peer));
    const what = `The mesh counts ${[...counts]}, not ${job.starts.length} and ${throws}`;
    // Stopping a worker can cancel the recording of its last failure.
    const isCounted =
      counts.get('bill') === job.starts.length && (counts.get('poller') ?? 0) >= throws - 1;
    run.check('schedule-health', isCounted, what);
  }),
  // A worker fails at irregular intervals, and must never look recovered (rule 15.28).
  'worker-fails-irregularly': story(async (run, job) => {
    await job.deploy(1);
    const counts = await run.pick('voter').run(async ({ peer, sleep }) => {
      const durations = [1_000, 70_000, 1_000, 70_000];
      const work = () =>
        sleep(durations.shift() ?? 0).then(() => Promise.reject(new Error('Down')));
      const worker = peer.singleton('poller', work, { per: 'always' });
      await sleep(140_000);
      const seen = failureCounts(peer);
      await worker.stop();
      return seen;
    });
    run.check('schedule-health', counts.get('poller') === 3, `The mesh counts ${[...counts]}`);
  }),
} satisfies Record<string, Plot>;

export const storiesOfSavedRuns: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'schedule-stalled-disk': [
    ['a disk call ended late', 'peer crashes', 'restarted peer starts', 'a disk call ended late'],
  ],
  'schedule-slow-disk': [
    ['a disk call ended late', 'peer starts a run', 'peer crashes', 'restarted peer starts a run'],
  ],
  'schedule-saved-in-drain': [
    ['peer starts a run', 'lone voter closes', 'a disk call ended late', 'closing voter exits'],
  ],
  'schedule-moved-with-retries': [
    ['peer starts a run', 'peer crashes', 'restarted peer starts a retry'],
  ],
  'schedule-more-frequent': [['peer starts a run', 'peer crashes', 'restarted peer starts a run']],
  'schedule-wrong-boot-clock': [
    ['peer crashes', 'restarted peer starts a run', 'restarted peer sees its clock jump'],
  ],
  'schedule-outdated-survivor': [
    ['member pauses', 'voter starts a run', 'only voter crashes', 'survivor bootstraps'],
  ],
  'schedule-keeps-failing': [
    ['peer warns (job-failed)', 'peer crashes', 'restarted peer warns (job-failed)'],
  ],
  'worker-fails-irregularly': [['peer warns (singleton)', 'peer warns (singleton)']],
});

function failureCounts(peer: SimProcess['peer']): Map<string, number> {
  const parts = peerParts.get(peer);
  const runs = parts ? knownRuns(parts.core.driver, parts.runtime.monotonic()) : [];
  return new Map(runs.map((run) => [run.job, healthAfter(run).failures]));
}
