/** Voters on a single host exit, and the bootstrap takes longer than a lease (rule 13.21). */

import type { SimNode } from '../../../src/sim/index.ts';
import type { DeployedRun, DeployedStory, Plot } from './deployed-run.ts';
import { Holders } from './holders.ts';
import { meshOf } from './stories-of-bootstrap.ts';
import { kill, othersThan, quiet } from './stories-of-takeover.ts';
import { withGoals } from './story-goals.ts';

/** Starts holders, and a member without a lock. */
async function start(run: DeployedRun): Promise<{ holders: Holders; bystander: SimNode }> {
  const holders = await Holders.start(run, 4);
  const bystander = run.deployment.add({ boot: 0 });
  await run.pass(2);
  return { holders, bystander };
}

/** Pauses the bystander at the announcement. @returns the bootstrapping peer */
async function stallOpening(run: DeployedRun, bystander: SimNode): Promise<SimNode> {
  const oldMesh = meshOf(bystander);
  const others = othersThan(run, bystander);
  const hasMoved = (node: SimNode): boolean => meshOf(node) !== oldMesh;
  await run.at(() => others.some(hasMoved), 2);
  bystander.pause(13_000);
  return run.sim.random.pick(others.filter(hasMoved));
}

/** The holders wait in their old mesh. */
async function pauseBeforeAnnouncement(run: DeployedRun): Promise<void> {
  const { holders, bystander } = await start(run);
  bystander.pause(12_000);
  holders.killQuorum();
  await run.pass(12);
  await holders.judge({ seconds: 6 });
}

/** The holders wait in the announced mesh, whose only voter may exit too. */
async function pauseAfterAnnouncement(run: DeployedRun, killsFounder: boolean): Promise<void> {
  const { holders, bystander } = await start(run);
  holders.killQuorum();
  const founder = await stallOpening(run, bystander);
  await run.pass(1);
  if (killsFounder) kill(run, founder);
  await run.pass(12);
  await holders.judge({ seconds: 6 });
}

/** Two voters stop echoing, and exit after the votes of the first have expired. */
async function exitLate(run: DeployedRun): Promise<void> {
  const { holders, bystander } = await start(run);
  const voters = run.sim.random.shuffled(run.deployment.voters).slice(0, 2);
  for (const voter of voters) {
    voter.pause(30_000);
    await run.pass(5, 7);
  }
  for (const voter of voters) kill(run, voter);
  bystander.pause(12_000);
  await run.pass(12);
  await holders.judge({ mayLose: true, seconds: 6 });
}

/** The second voter exits during the replacement of the first, which has voided the old echoes. */
async function exitDuringChange(run: DeployedRun): Promise<void> {
  const { holders, bystander } = await start(run);
  for (const voter of run.sim.random.shuffled(run.deployment.voters).slice(0, 2)) {
    kill(run, voter);
    await run.pass(0.01, 0.26);
  }
  await run.pass(0, 0.6);
  bystander.pause(12_000);
  await run.pass(12);
  await holders.judge({ mayLose: true, seconds: 12 });
}

const story = { ...quiet, share: 1 / 4 };

const plots = {
  'folder-exits-beside-paused-bystander': { ...story, play: pauseBeforeAnnouncement },
  'folder-exits-and-stalled-opening': {
    ...story,
    network: 1,
    play: (run) => pauseAfterAnnouncement(run, false),
  },
  'folder-exits-in-stalled-opening': {
    ...story,
    network: 1,
    play: (run) => pauseAfterAnnouncement(run, true),
  },
  'folder-exits-after-silence': { ...story, play: exitLate },
  'folder-exits-during-change': { ...story, play: exitDuringChange },
} satisfies Record<string, Plot>;

export const storiesOfExitedVoters: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'folder-exits-beside-paused-bystander': [
    ['holder renews its locks', 'member resumes after a lease', 'holder carries a lock'],
  ],
  'folder-exits-and-stalled-opening': [
    ['bootstrapper renews its locks', 'peer resumes after a lease', 'peer bootstraps'],
  ],
  'folder-exits-in-stalled-opening': [
    [
      'bootstrapper crashes',
      'follower renews its locks',
      'peer resumes after a lease',
      'peer bootstraps',
    ],
  ],
  'folder-exits-after-silence': [
    ['paused voter crashes', 'paused voter crashes', 'peer bootstraps'],
    ['holder renews its locks'],
  ],
  'folder-exits-during-change': [['voter crashes', 'successor crashes', 'holder renews its locks']],
});
