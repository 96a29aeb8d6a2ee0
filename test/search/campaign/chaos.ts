/** Random faults and scaling for the discovery stories, within the discovery assumption. */

import type { SimNode } from '../../../src/sim/index.ts';
import { type DeployedRun, isReady } from './deployed-run.ts';
import type { Goals } from './story-goals.ts';

type Action = (run: DeployedRun, node: SimNode, ms: number) => unknown;

/** What a platform does to its instances. */
export const ofPlatforms: readonly Action[] = [
  (run, node, ms) => run.crash(node, ms),
  (run, node) => run.crash(node),
  (_, node, ms) => node.pause(ms),
  ({ deployment }, { zone }, ms) => deployment.isolate(zone, { for: ms }),
  ({ deployment, sim }, { zone }, ms) => {
    deployment.isolate(zone, { for: ms, from: sim.random.pick(sim.nodes).zone });
  },
  (run) => run.deployment.scale(run.sim.random.pick([0, 1, 1, 2, 2, 3, 5]), drainOf(run)),
  ({ deployment }, { zone }, ms) => deployment.failAnswers({ for: ms, zone }),
  async (run, { id }) => {
    run.deployment.add();
    await run.pass(0, 8);
    await run.deployment.remove(id, drainOf(run));
  },
  (run, { zone }, ms) => {
    run.killZone(zone, ms);
    run.deployment.add();
  },
];

/** Faults of single machines and links, and releases with another lease. */
export const ofMachines: readonly Action[] = [
  (run, node, ms) => run.crash(node, ms, 'silent'),
  (_, node, ms) => node.suspend(ms),
  ({ deployment }, { id }, ms) => deployment.isolate([id], { for: ms }),
  ({ deployment, sim }, _, ms) => {
    const order = sim.random.shuffled(deployment.instances).map(({ id }) => id);
    const shape = sim.random.pick(['bridge', 'halves', 'one-way', 'ring'] as const);
    if (order.length > 1) sim.partition(shape, { breaks: sim.random.chance(0.5), for: ms, order });
  },
  ({ deployment, sim }, node) => {
    for (const { id } of deployment.instances) if (id !== node.id) sim.link(node.id, id).break();
  },
  (run, node) => run.deployment.remove(node.id, drainOf(run)),
  ({ deployment, sim }) => {
    const lease = sim.random.pick([5_000, 10_000, 15_000]);
    if (deployment.instances.length < 6) void deployment.roll({ peer: { lease } });
  },
];

/** Chaos must cost a mesh its quorum, move a vote, and hide a peer from one that has no quorum. */
export const chaosGoals: Goals = [
  ['voter crashes', 'peer bootstraps'],
  ['closing voter loses its vote'],
  ['cut-off peer ignores a query'],
];

/** Applies 30 actions, mostly to voters. `pauses` are typical times between two, in seconds. */
export async function chaos(
  run: DeployedRun,
  actions: readonly Action[] = ofPlatforms,
  pauses: readonly number[] = [1, 3, 10, 40],
): Promise<void> {
  const { deployment, sim } = run;
  const { random } = sim;
  await deployment.scale(random.pick([1, 2, 3]));
  for (let step = 0; step < 30; step += 1) {
    await sim.sleep(random.pick(pauses) * run.ms(0.2, 1.5));
    if (deployment.instances.length === 0) deployment.add();
    const { instances, voters } = deployment;
    const node = random.pick(voters.length > 0 && random.chance(0.6) ? voters : instances);
    void random.pick(actions)(run, node, random.pick([3, 15, 60]) * run.ms(0.5, 1.5));
  }
  await run.pass(100);
  await deployment.scale(3);
  await run.pass(30);
}

/** Scales and rolls in quick succession. Each step begins when all instances are ready. */
export async function orderlyChaos(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const { random } = sim;
  for (let step = 0; step < 15; step += 1) {
    if (random.chance(0.25)) await deployment.roll(drainOf(run));
    else await deployment.scale(random.pick([1, 1, 2, 3, 4, 6]), drainOf(run));
    await run.until(() => deployment.instances.every(isReady), 60);
    // A member gets its vote after one lease.
    await run.pass(
      ...random.pick<[number, number]>([
        [0, 1],
        [8, 11],
      ]),
    );
  }
}

export function drainOf({ sim }: DeployedRun): { readonly drain: number } {
  return { drain: sim.random.pick([0, 0, 8_000]) };
}
