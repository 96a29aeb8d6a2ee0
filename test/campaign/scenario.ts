/**
 * The campaign's one scenario. A seed draws a mesh for a story, and `swarm()` draws the faults.
 * ending.ts then requires that the mesh recovers.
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
import { runDeployed } from './deployed-run.ts';
import { end } from './ending.ts';
import { Run } from './run.ts';
import { faultyLeases, ofDiscovery, ofFixedVoters, parseRun } from './stories.ts';
import { faultsOfChange, storiesOfChange } from './stories-of-change.ts';
import type { Story } from './story.ts';

/** A story of discovery also reports its longest time without a grant. */
export type SeedReport = SimReport & { readonly gapMs?: number };

/** @throws {SimFailure} */
export function playRun(name: string, given: SimOptions = {}): Promise<SeedReport> {
  const { seed, title } = parseRun(name);
  // Half of the seeds send early frames.
  const more = seed % 100 >= 50 ? { ...given, [withoutTls]: true } : given;
  const deployed = ofDiscovery.get(title);
  if (deployed !== undefined) return runDeployed(deployed, seed, more);
  const story = ofFixedVoters.get(title);
  if (story === undefined) throw new Error(`No story has the title ${title}`);
  const chance = Stream.of(seed, 'campaign');
  const drawn = drawMesh(seed, story.mesh ?? {});
  const deadlockProbeMs = chance.pick([20, 100, drawn.leaseMs >> 2, drawn.leaseMs]);
  const mesh = { ...drawn, deadlockProbeMs, ...story.mesh };
  const isChange = title in storiesOfChange || story.changes === true;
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
