/** Stories of `peer.schedule`, with faults that target the runs. schedule-check.ts checks them. */

import type { SimNode } from '../../../src/sim/index.ts';
import type { FileCall } from '../../../src/sim/world/run-files.ts';
import { type DeployedRun, type DeployedStory, isReady } from './deployed-run.ts';
import { onFileOperation } from './file-operations.ts';
import { type JobGoal, reach } from './job-terms.ts';
import type { Run } from './run.ts';
import { runFilesOf } from './saved-run-check.ts';
import { ScheduledJobs } from './scheduled-jobs.ts';
import { storiesOfDueRuns } from './stories-of-due-runs.ts';
import { close } from './stories-of-ordinary-days.ts';
import { storiesOfPairs } from './stories-of-pairs.ts';
import { storiesOfSavedRuns } from './stories-of-saved-runs.ts';
import { singleJobs } from './stories-of-single-jobs.ts';
import { calm, crash, cut, type Story, threeWithClocks } from './story.ts';
import type { Goal } from './story-goals.ts';

const folder = { source: 'folder' } as const;
const besideBusy: Goal = [
  'member pauses',
  'voter starts a run',
  'only voter crashes',
  'member resumes',
  'an attempt followed a crash',
];

export const deployedSchedules: Readonly<Record<string, DeployedStory>> = {
  'schedule-deploys': {
    ...deployed(['a stop took an attempt back'], [1, 2, 3], async (run, jobs) => {
      const { random } = run.sim;
      jobs.release = random.pick([{}, { retries: 1 }, { retries: 3 }, { second: 10 }]);
      await run.pass(0, 20);
      run.deployment.add();
      await allReady(run);
      await close(run, await jobs.at(random.pick(['write', undefined])));
    }),
    severity: 'minor',
  },
  'schedule-kills': deployed(['an attempt followed a crash'], [2, 2, 3], kill),
  'schedule-kills-in-a-folder': {
    ...deployed(['an attempt followed a crash'], [1, 2, 2, 3], kill),
    discovery: folder,
  },
  'schedule-busy-survivor': deployed(besideBusy, [2], killBesideBusy),
  'schedule-busy-survivor-in-a-folder': {
    ...deployed(besideBusy, [2], killBesideBusy),
    discovery: folder,
  },
  'schedule-pauses': deployed(
    ['an attempt began beside paused work'],
    [2, 3],
    async (run, jobs) => {
      const node = await victim(run, jobs);
      const ms = run.sim.random.pick([3_000, 9_000, 14_000, 25_000]);
      jobs.harm(ms);
      node.pause(ms);
      await run.sim.sleep(ms);
    },
  ),
  'schedule-wrong-clocks': deployed(
    ['peer sees its clock jump', 'an attempt followed a crash'],
    [3],
    async (run, jobs) => {
      const ms = run.sim.random.pick([-70_000, -5_000, -500, 500, 5_000, 20_000]);
      jobs.jump(await victim(run, jobs), ms);
      if (run.sim.random.chance(0.5)) await kill(run, jobs);
    },
  ),
  'schedule-full-stops': {
    ...deployed(['a new instance caught up'], [1, 2, 3], async (run, jobs) => {
      const { deployment, sim } = run;
      const { length } = deployment.instances;
      await (sim.random.chance(0.5) ? jobs.at() : jobs.atSecond(run.pick('voter'), 55));
      jobs.harm(0);
      await Promise.all(deployment.instances.map((node) => close(run, node)));
      await run.pass(1, 60);
      await deployment.scale(length);
    }),
    discovery: folder,
  },
  // The write fails, and no other instance is left to take the due time over.
  'schedule-lone-survivor': {
    discovery: { cache: 0, lag: 0 },
    goals: [['only voter crashes', 'an attempt followed an error of the mesh']],
    holdsNothing: true,
    isBrief: true,
    warm: 2,
    play(run) {
      const jobs = new ScheduledJobs(run);
      const voter = run.pick('voter');
      const story = async (): Promise<void> => {
        await jobs.at('write', 'retried');
        jobs.harm(0);
        jobs.doubt(voter);
        run.deployment.kill(voter.id, { lag: 0 });
      };
      void run.pick('member').run((process) => jobs.serve(process));
      return jobs.judge(story());
    },
  },
  // The new instance reads the record before the old one, whose clock is behind, begins the run.
  'schedule-late-successor': {
    ...deployed(['a new instance continued a due time'], [1], async (run, jobs) => {
      const old = run.pick('voter');
      jobs.release = { catchUp: 0 };
      // Start the run only after the new instance has looked twice and reported it (rule 15.31).
      jobs.jump(old, -15_000);
      await jobs.atSecond(old, 46);
      run.deployment.add({ boot: 250 });
      await jobs.at('work', 'retried');
      await close(run, old);
    }),
    discovery: folder,
  },
  'schedule-crashes-in-a-save': {
    ...deployed(['a run was restored beside a truncated file'], [1, 1, 2, 3], async (run, jobs) => {
      const call = run.sim.random.pick<FileCall>(['create', 'write', 'write', 'flush']);
      const [hash = '', file = ''] = (await atFileCall(run, jobs, [call])).name.split('/');
      const files = runFilesOf(run.sim)?.contents.get(hash);
      // A torn line also makes the next save rotate the file, so later crashes hit rotations.
      if (call === 'write') files?.set(file, `${files.get(file)}{"version":1,"seq`);
      const ms = run.ms(1, 20);
      jobs.harm(ms);
      for (const node of run.deployment.instances) run.crash(node, ms);
    }),
    discovery: folder,
  },
  'schedule-paused-writers': {
    ...deployed(['a paused writer resumed after a later save'], [3], async (run, jobs) => {
      const { sim } = run;
      const { name, node } = await atFileCall(run, jobs, [
        'list',
        'read',
        'create',
        'write',
        'flush',
      ]);
      const files = () =>
        [...(runFilesOf(sim)?.contents.get(name.slice(0, 32))?.values() ?? [])].join();
      const before = files();
      const ms = sim.random.pick([3_000, 14_000, 25_000, 70_000]);
      jobs.harm(ms);
      node.pause(ms);
      await sim.sleep(ms - 1);
      reach(sim, 'a paused writer resumed after a later save', files() !== before);
      await run.pass(1);
    }),
    discovery: folder,
  },
  ...singleJobs,
  ...storiesOfSavedRuns,
  ...storiesOfDueRuns,
  ...storiesOfPairs,
};

export const storiesOfSchedules: Readonly<Record<string, Story>> = {
  'schedules run while their runners crash or are cut off': fixed(
    'an attempt followed a crash',
    async (run, jobs) => {
      for (let round = 0; round < 3; round += 1) {
        const node = await jobs.at();
        const others = run.sim.nodes.filter((other) => other !== node);
        jobs.harm(run.leases(2));
        if (run.random.chance(0.5)) cut(run, node, others, 1.5);
        else for (const each of run.random.pick([[node], [node], others])) crash(run, each);
        await run.pass(0.1, 2);
      }
    },
  ),
  'schedules run after all machines were suspended': fixed(
    'a late run followed skipped due times',
    async (run, jobs) => {
      await jobs.at();
      if (run.random.chance(0.5)) await run.pass(1, 2);
      await jobs.suspend(run.sim.nodes, run.leases(12, 30));
    },
  ),
  'schedules run after all clocks were two hours ahead': fixed(
    'a record from a wrong clock was ignored',
    async (run, jobs) => {
      for (const ms of [7_200_000, -7_200_000]) {
        await jobs.at();
        if (run.random.chance(0.5)) await run.pass(1, 2);
        for (const node of run.sim.nodes) jobs.jump(node, ms);
        await run.pass(2);
      }
    },
  ),
};

/** One of these numbers of instances meets a fault three times. */
function deployed(
  goal: Goal,
  counts: readonly number[],
  fault: (run: DeployedRun, jobs: ScheduledJobs) => Promise<void>,
): DeployedStory {
  const story = async (run: DeployedRun, jobs: ScheduledJobs): Promise<void> => {
    run.deployment.run((process) => jobs.serve(process));
    await run.warm(run.sim.random.pick(counts));
    for (let round = 0; round < 3; round += 1) {
      await fault(run, jobs);
      await allReady(run);
    }
  };
  const play = (run: DeployedRun): Promise<void> => {
    const jobs = new ScheduledJobs(run);
    return jobs.judge(story(run, jobs));
  };
  return { goals: [goal], holdsNothing: true, isBrief: true, play };
}

function fixed(goal: JobGoal, story: (run: Run, jobs: ScheduledJobs) => Promise<void>): Story {
  const latency = { kind: 'bimodal', usualUs: 1_000, rareUs: 50_000 } as const;
  return {
    goal,
    faults: calm,
    mesh: { ...threeWithClocks(0, 2, 700), hasDisk: true, latency, leaseMs: 10_000 },
    play(run) {
      const jobs = new ScheduledJobs(run);
      for (const node of run.sim.nodes) void node.run((process) => jobs.serve(process));
      return jobs.judge(story(run, jobs));
    },
  };
}

/** Waits for a moment of a run. @returns its node or a voter, which is the only one among two */
async function victim({ deployment, sim }: DeployedRun, jobs: ScheduledJobs): Promise<SimNode> {
  const runner = await jobs.at();
  return sim.random.pick([runner, ...deployment.voters.slice(0, 1)]);
}

/** Waits until an instance has begun one of these calls, which has not taken effect yet. */
async function atFileCall(
  { sim }: DeployedRun,
  jobs: ScheduledJobs,
  calls: readonly FileCall[],
): Promise<{ name: string; node: SimNode }> {
  const files = runFilesOf(sim);
  if (files === undefined) throw new Error('The story needs single-host mode');
  const wanted = sim.random.pick(calls);
  await jobs.at();
  const hit = await new Promise<{ name: string; node: SimNode }>((resolve) => {
    onFileOperation(files, ({ actor, call, name }) => {
      if (call === wanted) resolve({ name, node: sim.node(actor.name) });
    });
  });
  await sim.sleep(0);
  return hit;
}

async function kill(run: DeployedRun, jobs: ScheduledJobs): Promise<void> {
  const node = await victim(run, jobs);
  const ms = run.ms(1, 10);
  jobs.harm(ms);
  const network = run.isFolder ? undefined : run.sim.random.pick([undefined, 'silent'] as const);
  // A silent crash shows once the link has timed out, and the node has restarted.
  if (!run.isFolder) jobs.doubt(node, network === 'silent' ? ms + 2 * run.sim.mesh.lease : 0);
  run.crash(node, ms, network);
}

/** The only voter crashes in a run. The survivor has its record unread, and writes first. */
async function killBesideBusy(run: DeployedRun, jobs: ScheduledJobs): Promise<void> {
  jobs.requireRecords();
  await run.pass(25);
  await jobs.atSecond(run.pick('voter'), 58);
  const voter = run.pick('voter');
  const survivor = run.pick('member');
  const lock = await survivor.peer.acquire('report');
  const ms = run.ms(4, 6);
  jobs.harm(ms);
  survivor.pause(ms);
  void lock.release();
  await jobs.atSecond(voter, 1);
  if (!run.isFolder) jobs.doubt(voter);
  voter.crash({ network: 'reset' });
  // A simulated restart breaks the old connections, with all that is unread.
  await run.until(() => !survivor.isPaused, 10);
  await run.pass(1, 10);
  await voter.restart();
}

function allReady(run: DeployedRun): Promise<void> {
  return run.until(() => run.deployment.instances.every(isReady), 120);
}
