/**
 * Stories of one to three instances across hosts, each of which saves its runs on its own disk
 * (rule 15.40).
 *
 * - `schedule-once`: a default job starts no run twice, whatever happens to the disks. An instance
 *   with an intact disk repeats no attempt, and no attempt exceeds the job's `retries`.
 * - `schedule-done`: with intact disks, a job with `retries` is retried after all instances crash.
 *   After any damage, each job resumes.
 * - `schedule-reported`: with intact disks, a warning reports each interrupted run.
 */

import type { Schedule, ScheduledRun } from '../../../src/peer/api/schedule.ts';
import type { SimNode, SimProcess } from '../../../src/sim/index.ts';
import { type DeployedRun, type DeployedStory, isReady } from './deployed-run.ts';
import { DueRunCheck, reportMs } from './due-run-check.ts';
import { dailySoon, isAlive, type JobGoal, reach } from './job-terms.ts';
import { OwnDisks } from './own-disks.ts';

const minuteMs = 60_000;

/** Longer than any run that a story lets finish. */
const drain = 5_000;

interface Settings {
  readonly when: string | number;
  readonly retries: number;
  work(process: SimProcess, run: ScheduledRun): unknown;
}

interface Start {
  readonly node: string;
  readonly due: number;
  readonly attempt: number;
}

/** A job that every instance schedules. */
class Job {
  readonly runs: DueRunCheck;
  readonly starts: Start[] = [];
  readonly #run: DeployedRun;
  readonly #name: string;
  readonly #schedules = new Map<Schedule, SimProcess>();

  constructor(run: DeployedRun, name: string, { retries, when, work }: Settings) {
    this.#run = run;
    this.#name = name;
    this.runs = new DueRunCheck(run, name);
    run.deployment.run((process) => {
      const start = (given: ScheduledRun): unknown => {
        const { attempt } = given;
        const due = given.due.getTime();
        const what = `${process.id} starts attempt ${attempt} of ${due}`;
        this.check('once', retries > 0 || !this.runs.hasStarted(due), `${what} again`);
        this.check('once', attempt <= 1 + retries, `${what}, with ${retries} retries`);
        this.runs.onStart(due);
        this.starts.push({ node: process.id, due, attempt });
        return work(process, given);
      };
      this.runs.watch(process);
      this.#schedules.set(process.peer.schedule(name, when, start, { retries }), process);
    });
  }

  /** A different instance may repeat an attempt, because it cannot see the runner's disk. */
  requireRisingAttempts(): void {
    const attempts = new Map<string, number>();
    for (const { attempt, due, node } of this.starts) {
      const key = `${due} on ${node}`;
      const isRising = attempt > (attempts.get(key) ?? 0);
      this.check('once', isRising, `attempt ${attempt} of ${key} is repeated`);
      attempts.set(key, attempt);
    }
  }

  check(check: 'once' | 'done' | 'reported', isTrue: boolean, message: string): void {
    const what = `Job ${this.#name}: ${message}. Its starts are ${JSON.stringify(this.starts)}`;
    this.#run.check(`schedule-${check}`, isTrue, what);
  }

  async stop(): Promise<void> {
    const running = [...this.#schedules].filter(([, it]) => isAlive(this.#run.sim, it));
    await Promise.all(running.map(([schedule, { sleep }]) => sleep(0).then(schedule.stop)));
  }
}

type Play = (run: DeployedRun, disks: OwnDisks) => Promise<readonly Job[]>;

export const storiesOfOwnDisks: Readonly<Record<string, DeployedStory>> = {
  ...onEachPlatform('schedule-own-disks-in-a-crash', 'a retry followed a full crash', crashInRuns),
  ...onEachPlatform('schedule-own-disks-in-a-loop', 'a crash loop reached its limit', crashAlways),
  ...onEachPlatform('schedule-own-disks-damaged', 'an unsaved run was not repeated', damageDisks),
};

function onEachPlatform(title: string, goal: JobGoal, story: Play): Record<string, DeployedStory> {
  const play = async (run: DeployedRun): Promise<void> => {
    const disks = new OwnDisks(run);
    await run.warm(run.sim.random.pick([1, 2, 3]));
    const jobs = await story(run, disks);
    await Promise.all(jobs.map((job) => job.stop()));
  };
  const withDns = { goals: [[goal]], holdsNothing: true, isBrief: true, play } as const;
  return {
    [`${title}-with-dns`]: withDns,
    [`${title}-in-kubernetes`]: { ...withDns, discovery: { source: 'kubernetes' } },
  };
}

/** All instances crash while two daily jobs are running. */
async function crashInRuns(run: DeployedRun): Promise<readonly Job[]> {
  const { deployment, sim } = run;
  const { due, when } = dailySoon(sim);
  let hasCrashed = false;
  const work: Settings['work'] = ({ sleep }, { signal }) => {
    return sleep(hasCrashed ? 1_000 : minuteMs, { signal });
  };
  const plain = new Job(run, 'plain', { when, retries: 0, work });
  const retried = new Job(run, 'retried', { when, retries: 2, work });
  await run.at(() => plain.runs.hasStarted(due) && retried.runs.hasStarted(due), 60);
  await run.pass(0, sim.random.pick([0, 0.02, 20]));
  hasCrashed = true;
  for (const node of deployment.instances) node.crash();
  // The longest outage outlasts the ten minutes in which a late run may start (rule 15.16).
  await run.pass(0.5, sim.random.pick([5, 60, 1_500]));
  await recover(run);
  await sim.sleep(sim.mesh.lease + reportMs + 5_000);
  const attempts = retried.starts.map(({ attempt }) => attempt).join();
  retried.check('done', retried.starts.length > 1, `${due} was not retried`);
  retried.check('once', attempts === '1,2', `${due} has the attempts ${attempts}`);
  plain.check('reported', plain.runs.hasFailed(due), `${due} crashed without a warning`);
  reach(sim, 'a retry followed a full crash', attempts === '1,2');
  return [plain, retried];
}

/** Each attempt crashes its own instance, or all of them. */
async function crashAlways(run: DeployedRun): Promise<readonly Job[]> {
  const { deployment, sim } = run;
  const { due, when } = dailySoon(sim);
  const retries = sim.random.pick([1, 2, 3]);
  const crashesAll = sim.random.chance(0.5);
  const work: Settings['work'] = ({ sleep }, { signal }) => sleep(minuteMs, { signal });
  const job = new Job(run, 'fatal', { when, retries, work });
  // The longest backoff is 16 s, and a crashed holder's lock must expire first.
  const quietMs = 45_000;
  for (let crashes = 0; ; crashes += 1) {
    const deadline = sim.now + quietMs;
    await run.at(() => job.starts.length > crashes || sim.now > deadline, 60);
    const start = job.starts[crashes];
    if (start === undefined) break;
    job.requireRisingAttempts();
    await run.pass(0, sim.random.pick([0, 2]));
    for (const node of crashesAll ? deployment.instances : [sim.node(start.node)]) node.crash();
    await run.pass(0.5, 10);
    await recover(run);
  }
  const isAtLimit = job.starts.some(({ attempt }) => attempt === 1 + retries);
  job.check('done', isAtLimit, `${due} has not had its ${retries} retries`);
  job.check('reported', job.runs.hasFailed(due), `${due} crashed without a warning`);
  reach(sim, 'a crash loop reached its limit', isAtLimit && crashesAll);
  return [job];
}

/** Instances crash, shut down or are cut off, and return with outdated or empty disks. */
async function damageDisks(run: DeployedRun, disks: OwnDisks): Promise<readonly Job[]> {
  const { deployment, sim } = run;
  const { random } = sim;
  const work: Settings['work'] = ({ random, sleep }, { signal }) => {
    return sleep(3_000 * random(), { signal });
  };
  const defaults = [minuteMs, 2 * minuteMs].map((when) => {
    return new Job(run, `every-${when}`, { when, retries: 0, work });
  });
  const jobs = [...defaults, new Job(run, 'retried', { when: minuteMs, retries: 2, work })];
  const untilDueMs = (): number => minuteMs - (sim.node(0).clock.wall % minuteMs);
  for (let round = 0; round < 4; round += 1) {
    for (const node of deployment.instances) if (random.chance(0.3)) disks.backUp(node);
    const offsetMs = random.pick([-run.ms(0, 15), run.ms(0, 0.02) - 5, run.ms(0, 3), run.ms(3, 9)]);
    await sim.sleep(Math.max(0, untilDueMs() + offsetMs));
    await random.pick([crashAll, stopAll, stopAll, crashOne, partition])(run);
    for (const node of deployment.instances.filter(({ isUp }) => !isUp)) damage(run, disks, node);
    await run.pass(0.5, 10);
    await recover(run);
  }
  await sim.sleep(sim.mesh.lease);
  const resumesAt = sim.node(0).clock.wall + untilDueMs();
  await sim.sleep(untilDueMs() + minuteMs + 5_000);
  for (const job of jobs) {
    const hasResumed = job.starts.some(({ due }) => due >= resumesAt);
    job.check('done', hasResumed, `no run has started since ${resumesAt}`);
  }
  for (const { runs, starts } of defaults) {
    const isSpared = starts.some(({ due }) => runs.skipsOf(due) > 0);
    reach(sim, 'an unsaved run was not repeated', isSpared);
  }
  return jobs;
}

function damage(run: DeployedRun, disks: OwnDisks, node: SimNode): void {
  const { deployment, sim } = run;
  disks.backUp(node);
  const kind = sim.random.pick(['none', 'rollback', 'rollback', 'wipe', 'standby']);
  if (kind === 'rollback') disks.restore(node);
  if (kind === 'wipe') disks.wipe(node);
  if (kind !== 'standby') return;
  deployment.kill(node.id);
  disks.restore(deployment.add({ boot: 250 }), node);
}

function crashAll({ deployment }: DeployedRun): void {
  for (const node of deployment.instances) node.crash();
}

function crashOne({ deployment, sim }: DeployedRun): void {
  sim.random.pick(deployment.instances).crash();
}

async function stopAll({ deployment }: DeployedRun): Promise<void> {
  await Promise.all(deployment.instances.map((node) => node.stop({ drain })));
}

/** The instances may crash before the partition heals, so that their disks disagree. */
async function partition(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  if (deployment.instances.length > 1) deployment.isolate([run.pick('voter').id]);
  await run.pass(5, 70);
  sim.random.pick([crashAll, crashOne, () => {}])(run);
  await run.pass(1, 5);
  sim.heal();
}

/** Restarts the instances that are down, and waits until all are ready. */
async function recover(run: DeployedRun): Promise<void> {
  const { instances } = run.deployment;
  const spread = run.sim.random.pick([0, 0.02, 3]);
  const restart = async (node: SimNode): Promise<void> => {
    await run.pass(0, spread);
    if (!node.isUp) await node.restart();
  };
  await Promise.all(instances.map(restart));
  await run.until(() => instances.every(isReady), 120);
}
