/**
 * The campaign's one scenario. A seed draws a mesh, and either random calls or a story. `swarm()`
 * draws the faults. ending.ts then requires that the mesh recovers.
 */

import type { Election } from '../../src/peer/index.ts';
import { drawMesh } from '../../src/sim/faults/draw-mesh.ts';
import {
  type PlanMesh,
  type SimNode,
  type SimOptions,
  type SimReport,
  swarm,
} from '../../src/sim/index.ts';
import { proposes, withoutTls } from '../../src/sim/run/resolve-sim.ts';
import { Stream } from '../../src/sim/world/random.ts';
import { runSim } from './checks/with-rules.ts';
import { type DeployedStory, runDeployed } from './deployed-run.ts';
import { end } from './ending.ts';
import { Run } from './run.ts';
import { faultsOfChange, storiesOfChange } from './stories-of-change.ts';
import { storiesOfDiscovery } from './stories-of-discovery.ts';
import { storiesOfFaults } from './stories-of-faults.ts';
import { storiesOfJobs } from './stories-of-jobs.ts';
import { storiesOfPermits } from './stories-of-permits.ts';
import { storiesOfRollouts } from './stories-of-rollouts.ts';
import { storiesOfUse } from './stories-of-use.ts';
import type { Story } from './story.ts';
import { traffic } from './traffic.ts';

/** For how many leases random faults begin. */
const faultyLeases = 5;

const randomCalls: Story = {
  faults: { guests: true },
  play: (run) => traffic(run, run.leases(faultyLeases)),
};

/** Seeds take these slots in turn. A new story takes a free slot, so the other seeds stay. */
export const slots = 50;

/** These seeds leave their slots to the stories of change. No older planted bug uses them. */
const changeSeeds = { every: 202, from: 142, count: 38 };

/** The same for the stories of rollouts. They also have one slot, so that few seeds meet some. */
const rolloutSeeds = { every: 404, from: 240, count: 39 };
const rolloutSlot = 45;

/** Counts these seeds from 0; -1 for any other seed. */
function numberOf(seed: number, { every, from, count }: typeof changeSeeds): number {
  const at = (seed % every) - from;
  return at >= 0 && at < count ? Math.floor(seed / every) * count + at : -1;
}

/** In each round of `changeSeeds`, the stories of permits have the seeds from this one on. */
const permitSeed = 125;

/** These slots play the stories of jobs in turn, while no other story has them. */
const jobSlots = [38, 44, 47];

function jobStoryOf(seed: number): readonly [string, Story] | undefined {
  const [all, at] = [Object.entries(storiesOfJobs), jobSlots.indexOf(seed % slots)];
  return at < 0 ? undefined : all[(Math.floor(seed / slots) * jobSlots.length + at) % all.length];
}

/** The title and the story of a seed. Even slots have stories of use, odd slots those of faults. */
export function storyOf(seed: number): readonly [string, Story] {
  const changes = Object.entries(storiesOfChange);
  const change = changes[numberOf(seed, changeSeeds) % changes.length];
  if (change !== undefined) return change;
  const ofPermits = Object.entries(storiesOfPermits)[(seed % changeSeeds.every) - permitSeed];
  if (ofPermits !== undefined) return ofPermits;
  const rollouts = Object.entries(storiesOfRollouts);
  const at = seed % slots === rolloutSlot ? Math.floor(seed / slots) : numberOf(seed, rolloutSeeds);
  const rollout = at < 0 ? undefined : rollouts[at % rollouts.length];
  if (rollout !== undefined) return rollout;
  const stories = Object.entries(seed % 2 === 0 ? storiesOfUse : storiesOfFaults);
  return stories[(seed % slots) >> 1] ?? jobStoryOf(seed) ?? ['random calls', randomCalls];
}

/** These seeds play the stories of discovery in turn. The free slots play the stories of chaos. */
export const discoverySeeds = { from: 10_000_000, slots: 64 };

function deployedStoryOf(seed: number): readonly [string, DeployedStory] | undefined {
  if (seed < discoverySeeds.from) return undefined;
  const all = Object.entries(storiesOfDiscovery);
  const ofChaos = all.filter(([title]) => title.startsWith('chaos'));
  return all[seed % discoverySeeds.slots] ?? ofChaos[seed % ofChaos.length];
}

export function titleOf(seed: number): string {
  return (deployedStoryOf(seed) ?? storyOf(seed))[0];
}

/** A story of discovery also reports its longest time without a grant. */
export type SeedReport = SimReport & { readonly gapMs?: number };

/** @throws {SimFailure} */
export function runSeed(seed: number, given: SimOptions = {}): Promise<SeedReport> {
  // Every second round of the slots sends early frames.
  const more = Math.floor(seed / slots) % 2 === 1 ? { ...given, [withoutTls]: true } : given;
  const deployed = deployedStoryOf(seed);
  if (deployed !== undefined) return runDeployed(deployed[1], seed, more);
  const [, story] = storyOf(seed);
  const chance = Stream.of(seed, 'campaign');
  const drawn = drawMesh(seed, story.mesh ?? {});
  const deadlockProbeMs = chance.pick([20, 100, drawn.leaseMs >> 2, drawn.leaseMs]);
  const mesh = { ...drawn, deadlockProbeMs, ...story.mesh };
  const isChange = numberOf(seed, changeSeeds) >= 0 || story.changes === true;
  const [share, all] = isChange ? [1 / 2, faultsOfChange] : [1 / 3, {}];
  const kinds = story.faults ?? (chance.chance(share) ? all : { kinds: [] });
  const faults = swarm({ for: faultyLeases * mesh.leaseMs, ...kinds });
  return runSim({ ...optionsOf(mesh, story, isChange), faults, seeds: [seed], ...more }, (sim) => {
    return new Promise((resolve, reject) => {
      play(new Run(sim, mesh, reject), story).then(resolve, reject);
    });
  });
}

async function play(run: Run, story: Story): Promise<void> {
  const { random, sim } = run;
  const observers = new Map<SimNode, Election>();
  for (const node of random.chance(0.3) ? sim.nodes : []) {
    void node.run(({ peer }) => {
      if (run.isAlive(peer) && peer.status().state !== 'closing')
        observers.set(node, run.leaders.observe(peer));
    });
  }
  // The operator of a rollout must see each fault, from the first moment on.
  if (story.spares === undefined) await sim.sleep(1);
  const [one = sim.node(0), other = sim.node(1), ...rest] = random.shuffled(sim.nodes);
  await story.play(run, [one, other, ...rest]);
  await end(run, observers);
}

function optionsOf(mesh: PlanMesh, { peer, spares }: Story, isChange: boolean): SimOptions {
  return {
    nodes: mesh.clocks.map(({ driftPpm, offsetMs }, at) => ({
      id: String.fromCharCode(97 + at),
      votes: at < mesh.voters,
      ...(isChange && { [proposes]: true }),
      ...(at >= mesh.voters + mesh.members - (spares ?? 0) && { spare: true }),
      disk: mesh.hasDisk && (at < mesh.voters || spares !== undefined),
      clock: { drift: driftPpm, offset: offsetMs },
    })),
    peer: {
      allowSteal: true,
      deadlockProbeAfter: mesh.deadlockProbeMs,
      lease: mesh.leaseMs,
      limits: mesh.limits,
      prepareTimeout: mesh.prepareTimeoutMs,
      quorum: mesh.quorum,
      replicas: mesh.replicas,
      ...peer,
    },
    network: mesh.latency,
    cold: !mesh.isWarm,
    timeout: 1_000 * mesh.leaseMs + 600_000,
  };
}
