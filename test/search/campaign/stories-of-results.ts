/** Stories of `runOnce` with pauses, stalled links, skewed clocks and members (rule 15.9). */

import type { SimNode, SimProcess } from '../../../src/sim/index.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import type { Run } from './run.ts';
import { SharedWork } from './shared-work.ts';
import { calm, roomy, type Story } from './story.ts';
import { withGoals } from './story-goals.ts';

const leaseMs = 4_000;

export const storiesOfResults: Readonly<Record<string, Story>> = {
  'results expire in the sockets of one voter': fixed(1, 1, expire),
  'results expire in the sockets of three voters': fixed(3, 3, expire),
  'results are replaced': fixed(3, 3, replace),
  'results are replaced, with replicas': fixed(5, 3, replace),
};

const plots = {
  'results-expire': deployed([2, 2, 4], expire),
  'results-replaced': deployed([4, 5], replace),
} satisfies Record<string, Plot>;

export const deployedResults: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'results-expire': [['peer writes a record', 'peer resumes after a lease', 'peer reads a record']],
  'results-replaced': [
    ['peer pauses', 'peer writes a record', 'peer resumes', 'peer reads a record'],
    ['cut-off peer loses its quorum', 'peer writes a record'],
  ],
});

type Play = (run: Run | DeployedRun, nodes: readonly SimNode[]) => Promise<void>;

function fixed(voters: number, replicas: number, plot: Play): Story {
  const clocks = Array.from({ length: voters + 2 }, (_, at) => {
    return { offsetMs: 1_500 * ((2 * at) % 3), driftPpm: 4_000 * ((at % 3) - 1) };
  });
  const latency = { kind: 'uniform', leastUs: 100, mostUs: 3_000 } as const;
  const division = { voters, replicas, quorum: (replicas + 1) / 2, members: 2 };
  const mesh = { ...roomy, ...division, clocks, latency, leaseMs, maxClockDrift: 0.01 };
  return { faults: calm, mesh, play: plot };
}

function deployed(counts: readonly number[], plot: Play): Plot {
  const play = async (run: DeployedRun): Promise<void> => {
    const { deployment, sim } = run;
    await run.warm(sim.random.pick(counts));
    for (const { clock } of deployment.instances) {
      clock.jump(-sim.random.between(0, 3_000));
      clock.drift(sim.random.between(-4_000, 4_000));
    }
    await plot(run, deployment.instances);
  };
  return { holdsNothing: true, isBrief: true, peer: { lease: leaseMs }, play };
}

/** One node is held up while a result is written, and calls as soon as it goes on. */
async function expire(run: Run | DeployedRun, nodes: readonly SimNode[]): Promise<void> {
  const { sim } = run;
  const { call, work } = callers(run, sim.random.pick([0, 500, 2_000]));
  for (let left = 4; left > 0; left -= 1) {
    const written = call(sim.random.pick(nodes));
    const point = sim.random.pick(['record sent', 'write sent', 'write sent'] as const);
    await Promise.race([sim.at(point), written]);
    const slow = sim.random.pick(nodes);
    await holdUp(run, slow, leaseMs * sim.random.pick([0.3, 0.7, 1.3, 2.5]));
    await Promise.all([written, call(slow)]);
    await Promise.all(nodes.map((node) => call(node)));
    await sim.sleep(2_500);
  }
  work.judge();
}

/** All nodes keep a result. One of them misses its replacement, and the others call at random. */
async function replace(run: Run | DeployedRun, nodes: readonly SimNode[]): Promise<void> {
  const { sim } = run;
  const { call, work } = callers(run, 3_600_000);
  work.hasVoters = () => true;
  for (let left = 3; left > 0; left -= 1) {
    for (const node of nodes) await call(node);
    const [slow = sim.node(0), ...others] = sim.random.shuffled(nodes);
    const isCut = sim.random.chance(0.4);
    const order = [slow, ...others].map(({ id }) => id);
    await sim.sleep(500);
    if (isCut) sim.partition('isolate', { order, breaks: true, for: 2_000 });
    const absence = isCut ? sim.sleep(leaseMs) : holdUp(run, slow, 2_000);
    await Promise.all(others.map((node) => call(node, 400)));
    await absence;
    await sim.until(() => nodes.every(isReady));
    await call(slow);
    await Promise.all(others.slice(0, 2).map((node) => call(node, 0)));
    for (let count = 0; count < 12; count += 1) {
      await sim.sleep(sim.random.between(0, 300));
      await call(sim.random.pick(nodes));
    }
  }
  work.judge();
}

function callers(run: Run | DeployedRun, usualMs: number) {
  const terms = { sim: run.sim, periodMs: 100, check: run.check.bind(run) };
  const work = new SharedWork({ ...terms, faultLevel: 'rough' }, usualMs);
  const call = (node: SimNode, keepMs?: number): Promise<unknown> =>
    node.run((process: SimProcess) => work.call(process, keepMs));
  return { call, work };
}

/** Pauses a node, or stalls all that it receives, or all that it sends. */
async function holdUp({ sim }: Run | DeployedRun, node: SimNode, ms: number): Promise<void> {
  const kind = sim.random.pick(['pause', 'pause', 'in', 'out'] as const);
  const others = kind === 'pause' ? [] : sim.nodes.filter((other) => other !== node);
  const links = others.map(({ id }) =>
    kind === 'in' ? sim.link(id, node.id) : sim.link(node.id, id),
  );
  if (kind === 'pause') node.pause(ms);
  for (const link of links) link.hold();
  await sim.sleep(ms);
  for (const link of links) link.release();
}
