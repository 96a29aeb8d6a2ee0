/**
 * Stories of firewalls that refuse connections to running peers (rule 13.8), with three to six
 * instances. Times are in seconds.
 */

import type { Peer } from '../../../src/peer/index.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import { allowTwoMeshes } from '../../support/rule-checks/run-checks.ts';
import { lookMs } from './budget.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { closePorts, partition } from './firewall.ts';
import { requireGrants } from './lasting-fault.ts';
import { pods } from './stories-of-kubernetes.ts';
import { type Goals, withGoals } from './story-goals.ts';

const plots = {
  // Short waits leave more of each run to the restarts.
  'rejecting-dns': {
    discovery: { cache: 0, lag: 0 },
    peer: { discoveryDelay: 2_000 },
    isBrief: true,
    play,
  },
  'rejecting-kubernetes': { ...pods(2), play },
  // A voter that is paused for longer than `discoveryDelay` would resign.
  'rejecting-paused-voters': {
    discovery: { cache: 0, lag: 0 },
    peer: { discoveryDelay: 15_000 },
    isBrief: true,
    play: hidePausedVoters,
  },
} satisfies Record<string, Plot>;

/** Closed ports at a cold start, and a partition with a restart on the side without a quorum. */
const rejections: Goals = [
  ['firewalled newcomer refuses a query', 'peer bootstraps'],
  [
    'firewalled voter times out a link',
    'restarted peer starts',
    'firewalled voter refuses a query',
  ],
];

export const storiesOfFirewalls: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'rejecting-dns': rejections,
  'rejecting-kubernetes': rejections,
  'rejecting-paused-voters': [
    ['voter pauses', 'member times out a link', 'firewalled voter refuses a query'],
  ],
});

/** Each fault returns the name of its situation, by which the runs are counted. */
async function play(run: DeployedRun): Promise<void> {
  const { deployment, service, sim } = run;
  const fault = sim.random.pick([startBehindClosedPorts, closeOpenPorts, split, split]);
  const situation = await fault(run);
  if (run.hasOneMesh) sim.heal();
  else await run.breakAssumption(0);
  run.outcome = `${situation}: ${service.hasHadTwoHolders ? 'two holders' : 'one holder'}`;
  await run.until(() => deployment.instances.every(isReady), 60);
  await requireGrants(run);
}

/** A plain `reject` begins once the links to two paused voters have timed out. */
async function hidePausedVoters(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  await warm(run, 5);
  const hidden = votersFirst(run).slice(0, 2);
  for (const node of hidden) node.pause(14_000);
  await run.pass(10, 14);
  partition(sim, hidden, 'reject');
  await run.pass(45);
  sim.heal();
  await run.until(() => deployment.instances.every(isReady), 60);
  await requireGrants(run);
}

/**
 * The peers behind closed ports cannot hear each other, so each may bootstrap. The other peers
 * start later, respond to all of them, and restart.
 */
async function startBehindClosedPorts(run: DeployedRun): Promise<string> {
  const { deployment, sim } = run;
  const count = sim.random.pick([3, 3, 4, 5, 6]);
  const closedCount = sim.random.between(2, Math.ceil(count / 2));
  const closed = Array.from({ length: closedCount }, () => deployment.add({ boot: run.ms(0, 1) }));
  closePorts(sim, closed);
  const open = Array.from({ length: count - closedCount }, () => {
    return deployment.add({ boot: run.ms(0, 8) });
  });
  await run.pass(8, 25);
  await restartSome(run, sim.random.chance(0.7) ? open : deployment.instances);
  return 'closed ports';
}

/** The ports close in a working mesh, whose links last until the restarts. */
async function closeOpenPorts(run: DeployedRun): Promise<string> {
  const { deployment, sim } = run;
  const count = sim.random.between(3, 6);
  await warm(run, count);
  const nodes = sim.random.chance(0.5)
    ? votersFirst(run)
    : sim.random.shuffled(deployment.instances);
  closePorts(sim, nodes.slice(0, sim.random.between(1, count - 1)));
  await restartSome(run, nodes);
  return 'closed ports';
}

/** A firewall partitions a working mesh. */
async function split(run: DeployedRun): Promise<string> {
  const { deployment, sim } = run;
  const count = sim.random.pick([3, 4, 5, 5, 6, 6]);
  await warm(run, count);
  // The dangerous partition leaves the quorum on the smaller side.
  const hidesQuorum = count > 3 && sim.random.chance(0.7);
  const nodes = hidesQuorum ? votersFirst(run) : sim.random.shuffled(deployment.instances);
  const size = hidesQuorum ? 2 : sim.random.between(1, Math.floor(count / 2));
  const smaller = nodes.slice(0, size);
  const larger = nodes.slice(size);
  const before = {
    peers: nodes.map(({ peer }) => peer),
    voters: deployment.voters.map(({ peer }) => peer),
  };
  const rejection = sim.random.chance(0.2) ? 'reset' : 'reject';
  partition(sim, smaller, rejection);
  let isOver = false;
  const restarts = run.pass(0, 40).then(async () => {
    await restartSome(run, sim.random.chance(0.5) ? larger : nodes);
    isOver = true;
  });
  let gap = rejection === 'reset' ? 'TCP resets' : null;
  while (gap === null && !isOver) {
    await sim.sleep(lookMs);
    gap = gapFor(run, larger, before) ?? gapFor(run, smaller, before);
  }
  if (gap !== null) allowSplitBrain(run);
  await restarts;
  return gap ?? 'a plain reject';
}

/**
 * Returns the gap in rule 13.8 that lets this side of a plain `reject` bootstrap a second mesh, if
 * any. In each gap, the side sees exactly what it would see if the other side had exited.
 *
 * @param before the processes that were linked when the partition began
 */
function gapFor(
  { deployment, story }: DeployedRun,
  side: readonly SimNode[],
  before: { readonly peers: readonly Peer[]; readonly voters: readonly Peer[] },
): string | null {
  const { instances } = deployment;
  const own = side.filter(({ isUp }) => isUp);
  const hidden = instances.filter((node) => node.isUp && !side.includes(node));
  if (own.some(isReady) || !hidden.some(isReady)) return null;
  const neverLinked = own.filter(({ peer }) => !before.peers.includes(peer));
  if (2 * neverLinked.length > instances.length) return 'a majority that never had a link';
  if (story.discovery?.source !== 'kubernetes') return null;
  // A stopped container does not count toward the majority, and cancels its link's timeout.
  const knowsVoter =
    neverLinked.length < own.length && hidden.some(({ peer }) => before.voters.includes(peer));
  // Restarted containers excuse the refusals in a tie (rule 13.19).
  const haveRestarted = hidden.every(({ peer }) => !before.peers.includes(peer));
  const isEnough = own.length > hidden.length || (own.length === hidden.length && haveRestarted);
  return isEnough && !knowsVoter ? 'stopped containers' : null;
}

/** Starts the instances, and waits until each is linked to all three voters. */
async function warm(run: DeployedRun, count: number): Promise<void> {
  const { deployment } = run;
  await run.warm(count);
  const isLinked = ({ peer }: SimNode): boolean => {
    const { change, voters } = peer.status();
    return change === null && voters.filter(({ state }) => state === 'voting').length === 3;
  };
  await run.until(() => deployment.instances.every(isLinked), 45);
  await run.pass(0, 5);
}

function votersFirst({ deployment, sim }: DeployedRun): readonly SimNode[] {
  const { instances, voters } = deployment;
  const members = instances.filter((node) => !voters.includes(node));
  return [...sim.random.shuffled(voters), ...sim.random.shuffled(members)];
}

/** Restarts some of these nodes a few times, and then leaves enough time for a bootstrap. */
async function restartSome(run: DeployedRun, nodes: readonly SimNode[]): Promise<void> {
  const { random } = run.sim;
  const restart = async (node: SimNode): Promise<void> => {
    if (random.chance(0.5)) node.crash();
    else await node.stop();
    // A bootstrap's final wait of one lease fits only into the longer downtime.
    await (random.chance(0.4) ? run.pass(0, 3) : run.pass(10, 16));
    await node.restart();
  };
  for (let left = random.between(1, 4); left > 0; left -= 1) {
    const count = random.chance(0.7) ? 1 : random.between(1, nodes.length);
    await Promise.all(random.shuffled(nodes).slice(0, count).map(restart));
    await run.pass(1, random.pick([4, 15]));
  }
  await run.pass(25);
}

/** `play` ends this period when it repairs the firewall. */
function allowSplitBrain(run: DeployedRun): void {
  run.hasOneMesh = false;
  allowTwoMeshes(run.sim, 3_600_000);
}
