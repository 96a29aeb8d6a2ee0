/** Stories of pods in Kubernetes (rules 13.18 to 13.20). Times are in seconds. */

import { type SimNode, swarm } from '../../../src/sim/index.ts';
import { hostOfNode } from '../../../src/sim/scenario/sim-node.ts';
import type { SimPod } from '../../../src/sim/world/pods.ts';
import { chaos, chaosGoals, drainOf, ofMachines, ofPlatforms, orderlyChaos } from './chaos.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { partition } from './firewall.ts';
import { reach } from './job-terms.ts';
import {
  confirm,
  cut,
  hasQuorum,
  start,
  startFirstInLine,
  votes,
  waitOf,
} from './stories-of-bootstrap.ts';
import { type Goal, rollout, withGoals } from './story-goals.ts';

/** The API learns of each `podIP`, status and deletion within so many seconds. */
export function pods(lag: number, reuse = 0): Pick<Plot, 'discovery' | 'isBrief'> {
  return { discovery: { source: 'kubernetes', lag: lag * 1_000, reuse, zones: 5 }, isBrief: true };
}

/** The story decides when each pod is listed. No holder delays a bootstrapping peer. */
const exact = { ...pods(0), holdsNothing: true } as const;

/** Far longer than a whole bootstrap. */
const lateMs = 60_000;

export function firstLock(
  run: DeployedRun,
  nodes: readonly SimNode[],
  seconds: number,
): Promise<void> {
  const calls = nodes.map((node) => node.run(({ peer }) => peer.locks.request('first', () => {})));
  return run.within(seconds, Promise.race(calls));
}

function coldStart(run: DeployedRun): Promise<void> {
  const length = run.sim.random.pick([1, 2, 3, 5]);
  const nodes = Array.from({ length }, () => run.deployment.add({ boot: run.ms(0.25, 1) }));
  return firstLock(run, nodes, 15);
}

async function recreate(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([1, 2, 3]));
  await run.deployment.scale(0, drainOf(run));
  // The new pods start when the API has the end of the old pods.
  await run.pass(2);
  await coldStart(run);
}

/** The container restarts soon, or stays down. */
async function crashVoterOfTwo(run: DeployedRun): Promise<void> {
  const member = run.pick('member');
  await run.pass(0, 10);
  run.crash(run.pick('voter'), run.sim.random.pick([run.ms(1, 20), 300_000]));
  await firstLock(run, [member], 22);
}

/** The pods of the last release end before they listen, and wait for their next start. */
async function startBesideCrashes(run: DeployedRun): Promise<void> {
  const broken = [1, 2, 3].map((zone) => run.add(zone, { boot: 5_000 }));
  await run.pass(3);
  for (const node of broken) node.crash();
  await run.pass(0, 10);
  await firstLock(run, [run.add(4, { boot: 250 })], 15);
}

async function roll(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([1, 2, 3]));
  await run.deployment.roll(drainOf(run));
  await run.pass(10);
}

async function outage(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([1, 2, 3, 4]));
  run.deployment.failAnswers({ for: 60_000 });
  await run.pass(30);
  if (run.deployment.instances.length > 1) await run.deployment.remove(run.pick('voter').id);
  await run.pass(30);
}

/** The API gives a new pod no list. The pod cannot vote, so it must stop the rollout. */
async function startWithoutRole(run: DeployedRun): Promise<void> {
  run.deployment.failAnswers({ zone: 'zone-2' });
  const node = start(run, 2);
  await run.until(() => hasQuorum(node), 10);
  await run.pass(30);
  run.check('orderly', !isReady(node), `${node.id} is ready, but has never had a list`);
}

async function remove(run: DeployedRun, node: SimNode): Promise<void> {
  await node.stop();
  run.deployment.kill(node.id);
}

/** The only voter stops beside an unlisted pod. A bootstrapping peer cannot reach that pod. */
async function successorIsUnlisted(run: DeployedRun): Promise<void> {
  const [old, unlisted] = [run.pick('voter'), start(run, 1, lateMs)];
  await run.until(() => isReady(unlisted), 10);
  run.deployment.isolate('zone-1', { from: 'zone-2' });
  await remove(run, old);
  await firstLock(run, [start(run, 2)], 15);
  run.sim.heal();
}

/** By DNS, the vote passes through a pod that is never listed, and a second mesh forms. */
async function youngVoterEnds(run: DeployedRun): Promise<void> {
  const [old, first] = [run.pick('voter'), start(run, 2, lateMs)];
  await run.until(() => hasQuorum(first), 10);
  run.deployment.isolate('zone-1', { from: 'zone-3' });
  start(run, 3, lateMs);
  await run.pass(4);
  await remove(run, old);
  const founder = start(run, 1);
  await run.pass(0, 5);
  await remove(run, first);
  await firstLock(run, [founder], 15);
  run.sim.heal();
}

/** The vote moves to a new pod while a bootstrapping peer gets no list. */
async function voteMovesWhileBlind(run: DeployedRun): Promise<void> {
  const [old, founder] = [run.pick('voter'), startFirstInLine(run, 2)];
  const heal = cut(run, founder, [old]);
  await run.pass(0.2, 3);
  const ms = run.sim.random.pick([1_900, 2_900, 7_000, 9_000, 15_000]);
  if (run.sim.random.chance(0.5)) founder.pause(ms);
  else run.deployment.failAnswers({ zone: 'zone-2', for: ms });
  const next = start(run, 1);
  cut(run, founder, [next]);
  await run.until(() => hasQuorum(next), 10);
  await old.stop();
  heal();
  await run.pass(1);
  run.deployment.kill(old.id);
  await run.pass(35);
  confirm(run, () => votes(next));
  run.sim.heal();
}

/**
 * Three voters lose each other. They meet again during a bootstrap, out of the bootstrapping peer's
 * reach.
 */
async function votersMeetAgain(run: DeployedRun): Promise<void> {
  const { voters } = run.deployment;
  const ends = voters.map((voter, at) => cut(run, voter, voters.slice(at + 1)));
  await run.until(() => voters.every(waitOf), 15);
  const founder = startFirstInLine(run, 4);
  await run.pass(0.5, run.sim.random.pick([3, 12]));
  cut(run, founder, voters);
  for (const end of ends) end();
  await run.pass(25);
  run.sim.heal();
}

/** The voter exits. The bootstrapping peer neither lists nor reaches the pod that holds a lock. */
async function holderIsUnlisted(run: DeployedRun): Promise<void> {
  const holder = start(run, 1, lateMs);
  const lock = await holder.run(({ peer }) => peer.acquire('first'));
  run.deployment.isolate('zone-1', { from: 'zone-2' });
  run.deployment.kill(run.pick('voter').id);
  await firstLock(run, [start(run, 2)], 15);
  confirm(run, () => lock.signal.aborted);
  run.sim.heal();
}

export function podOf(node: SimNode): SimPod {
  const pod = hostOfNode.get(node)?.instance?.pod;
  if (pod === undefined) throw new Error(`${node.id} is not a pod`);
  return pod;
}

/** The next statuses of the pod are so many seconds late. Further ones only keep their order. */
export function delayStatuses(node: SimNode, ...seconds: number[]): void {
  podOf(node).drawLag = () => 1_000 * (seconds.shift() ?? 0);
}

/** The container crashes, and restarts within 2 s. Its peer listens `boot` seconds after that. */
async function reboot(run: DeployedRun, node: SimNode, boot = 0): Promise<void> {
  node.crash();
  await run.pass(0.1, 2);
  podOf(node).start(hostOfNode.get(node)?.machine.wallMs() ?? 0);
  await run.pass(boot);
  if (!node.isUp) await node.restart();
}

/** No signal reaches the application, so each old pod is killed after its grace period. */
async function rollWithoutClose(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([1, 2, 3]));
  const ends: Promise<void>[] = [];
  for (const old of run.deployment.instances) {
    const next = run.deployment.add();
    await run.until(() => isReady(next), 30);
    podOf(old).terminate(30_000);
    ends.push(run.pass(30).then(() => run.deployment.kill(old.id)));
  }
  await Promise.all(ends);
  await run.pass(15);
}

/** The voter is Terminating behind a partition, and outlives its grace period. */
async function terminatingVoterIsHidden(run: DeployedRun): Promise<void> {
  const voter = run.pick('voter');
  run.deployment.isolate([voter.id]);
  // The partition also hides the API, so rule 13.22 cannot make the voter resign.
  const endStall = run.platformEffects.stallLookUps(voter);
  podOf(voter).terminate(5_000);
  await run.pass(45);
  endStall();
  run.sim.heal();
}

async function voterBootsSlowly(run: DeployedRun): Promise<void> {
  const member = run.pick('member');
  await run.pass(0, 10);
  void reboot(run, run.pick('voter'), 40);
  await firstLock(run, [member], 20);
}

/** The API shows the container of the voter as stopped, and its address is silent. */
async function stoppedVoterIsSilent(run: DeployedRun): Promise<void> {
  const member = run.pick('member');
  await run.pass(0, 10);
  run.deployment.kill(run.pick('voter').id, { lag: 300_000 });
  await firstLock(run, [member], 20);
}

/**
 * The voter leaves beside a restarted pod. A bootstrapping peer then reads "stopped" of that pod,
 * and cannot reach it. If that status is late, the pod first reads the "running" of its
 * previous container.
 */
async function successorCountsAsStopped(run: DeployedRun, late: number): Promise<void> {
  const [old, next] = [run.pick('voter'), run.pick('member')];
  delayStatuses(next, late, 55);
  await reboot(run, next);
  await run.until(() => isReady(next), 10);
  reach(run.sim, 'a status was late', podOf(next).shown.container === 'new');
  const refuses = run.sim.random.chance(0.5);
  run.deployment.isolate([next.id], { from: 'zone-5', refuses });
  await remove(run, old);
  // If the pod read the late status, rule 13.22 would make it give up a vote that it must not have.
  const endStall = late > 0 ? run.platformEffects.stallLookUps(next) : () => {};
  await firstLock(run, [start(run, 5)], 45);
  endStall();
  run.sim.heal();
  await run.until(() => podOf(next).shown.container === 'restarted', 55);
}

/** A firewall separates two pods, and both restart. @param late the lag of one of the restarts */
async function restartBehindFirewall(run: DeployedRun, late: number): Promise<void> {
  const { deployment } = run;
  const voter = run.pick('voter');
  deployment.isolate([voter.id], { refuses: true });
  delayStatuses(voter, 0, late);
  await Promise.all(deployment.instances.map((node) => reboot(run, node)));
  await run.pass(10);
  reach(run.sim, 'a status was late', podOf(voter).shown.container === 'stopped');
  await run.pass(late + 10);
  run.sim.heal();
}

/** Two of three pods restart, and get votes again. Then a firewall splits four pods in half. */
async function firewallHidesRestartedVoters(run: DeployedRun): Promise<void> {
  const oldest = run.pick('voter');
  for (const node of run.deployment.instances.filter((it) => it !== oldest)) {
    await reboot(run, node);
    await run.until(() => votes(node), 30);
  }
  const fourth = start(run, 4);
  await run.until(() => isReady(fourth), 30);
  await run.pass(2);
  run.deployment.isolate([oldest.id, fourth.id], { refuses: true });
  await run.pass(30);
  run.sim.heal();
}

/** A firewall resets the links of two voters, and refuses the other three pods. */
async function firewallHidesQuorum(run: DeployedRun): Promise<void> {
  await run.until(() => run.deployment.voters.length === 3, 45);
  await run.pass(3, 10);
  const hidden = run.sim.random.shuffled(run.deployment.voters).slice(0, 2);
  partition(run.sim, hidden, 'reset');
  await run.pass(60);
  run.sim.heal();
}

/** Two voters crash and stay down. A new pod boots slowly beside the three pods that remain. */
async function newPodBootsSlowly(run: DeployedRun): Promise<void> {
  await run.until(() => run.deployment.voters.length === 3, 45);
  const victims = run.deployment.voters.slice(0, 2);
  const survivors = run.deployment.instances.filter((it) => !victims.includes(it));
  await run.pass(3, 10);
  for (const node of victims) run.crash(node, 300_000);
  await run.pass(1, 3);
  run.deployment.add({ boot: 50_000 });
  await firstLock(run, survivors, 30);
}

/** A firewall separates the oldest of three pods. The other two restart, and are a majority. */
async function majorityRestartsBehindFirewall(run: DeployedRun): Promise<void> {
  const oldest = run.pick('voter');
  const others = run.deployment.instances.filter((it) => it !== oldest);
  run.deployment.isolate([oldest.id], { refuses: true });
  await run.pass(15);
  for (const node of others) await reboot(run, node);
  await run.pass(40);
  run.sim.heal();
}

/** Containers restart faster than their statuses arrive, beside partitions and rollouts. */
function chaosOfRestarts(run: DeployedRun): Promise<void> {
  const restart = (_: DeployedRun, node: SimNode): void => {
    run.crash(node, run.ms(1, 2));
    reach(run.sim, 'a container was restarted at once', true);
  };
  return chaos(run, [...ofPlatforms, restart, restart, restart, restart], [1, 3, 10, 20]);
}

/** Two pods, of which one votes. No holder delays a bootstrapping peer. */
const pair = { ...pods(2), holdsNothing: true, warm: 2 } as const;

const anyChaos = (run: DeployedRun) => chaos(run, [...ofPlatforms, ...ofMachines]);

/** Every fault that `lockmesh/sim` leaves out. */
const platformFaults = {
  earlyReuse: 0.5,
  portInUseMsMax: 3_000,
  sidecars: 0.5,
  transitMsMax: 1_500,
};

const plots = {
  'kubernetes-cold': { ...pods(2), play: coldStart },
  'kubernetes-recreate': { ...pods(2), play: recreate },
  'kubernetes-voter-of-2': { ...pods(2), warm: 2, play: crashVoterOfTwo },
  'kubernetes-beside-crashing-release': { ...pods(2), play: startBesideCrashes },
  'kubernetes-update': { ...pods(2), severity: 'orderly', play: roll },
  'kubernetes-update-listed-late': { ...pods(10), severity: 'orderly', play: roll },
  'kubernetes-update-listed-very-late': { ...pods(60), severity: 'orderly', play: roll },
  'kubernetes-outage': { ...pods(2), severity: 'orderly', play: outage },
  'kubernetes-without-role': { ...exact, severity: 'minor', warm: [1], play: startWithoutRole },
  'kubernetes-successor-unlisted': { ...exact, warm: [1], play: successorIsUnlisted },
  'kubernetes-young-voter-ends': { ...exact, warm: [4], play: youngVoterEnds },
  'kubernetes-vote-moves-while-blind': { ...exact, warm: [1], play: voteMovesWhileBlind },
  'kubernetes-voters-meet-again': { ...exact, warm: 3, play: votersMeetAgain },
  'kubernetes-holder-unlisted': { ...exact, warm: [1], play: holderIsUnlisted },
  'kubernetes-terminating-without-close': { ...pods(2), severity: 'minor', play: rollWithoutClose },
  'kubernetes-terminating-hidden': { ...pair, play: terminatingVoterIsHidden },
  'kubernetes-status-boots-slowly': { ...pair, play: voterBootsSlowly },
  'kubernetes-status-new-pod-boots': { ...exact, warm: 5, play: newPodBootsSlowly },
  'kubernetes-status-stopped-and-silent': { ...pair, play: stoppedVoterIsSilent },
  'kubernetes-status-start-is-late': { ...pair, play: (run) => successorCountsAsStopped(run, 0) },
  'kubernetes-status-end-is-late': { ...pair, play: (run) => successorCountsAsStopped(run, 12) },
  'kubernetes-firewall-both-restart': { ...pair, play: (run) => restartBehindFirewall(run, 0) },
  'kubernetes-firewall-late-restart': { ...pair, play: (run) => restartBehindFirewall(run, 20) },
  'kubernetes-firewall-after-restarts': { ...exact, warm: 3, play: firewallHidesRestartedVoters },
  'kubernetes-firewall-hides-quorum': { ...exact, warm: 5, play: firewallHidesQuorum },
  'kubernetes-firewall-majority-restarts': {
    ...exact,
    warm: 3,
    play: majorityRestartsBehindFirewall,
  },
  'kubernetes-firewall-rejects': {
    discovery: pods(5).discovery,
    isBlockedBy: 'refusing-addresses',
    async play({ deployment }) {
      await deployment.scale(3);
      for (const { id } of deployment.instances) deployment.isolate([id], { refuses: true });
    },
  },
  'kubernetes-chaos': { ...pods(2, 0.5), play: anyChaos },
  'kubernetes-chaos-listed-late': { ...pods(40, 0.5), play: anyChaos },
  'kubernetes-chaos-of-restarts': { ...pods(40), play: chaosOfRestarts },
  'kubernetes-chaos-in-order': { ...pods(2), severity: 'orderly', warm: 2, play: orderlyChaos },
  'kubernetes-platform-faults': { ...pods(10, 0.8), platformFaults, play: anyChaos },
  'kubernetes-platform-faults-in-order': {
    ...pods(10, 0.8),
    platformFaults,
    severity: 'orderly',
    share: 1 / 2,
    warm: 2,
    play: orderlyChaos,
  },
  'kubernetes-unusual-leases': {
    ...pods(2, 0.5),
    leases: [2, 3, 30, 60],
    share: 1 / 2,
    play: (run) => chaos(run, ofPlatforms, [1, 3, 10]),
  },
  'kubernetes-swarm': {
    ...pods(20),
    nodes: 4,
    faults: swarm({ for: 100_000 }),
    play: (run) => run.pass(200),
  },
} satisfies Record<string, Plot>;

const lateRollout: Goal = ['overdue peer gets a list', 'terminating voter loses its vote'];
const stoppedSuccessor: Goal = ['only voter closes', 'stopped peer runs during a bootstrap'];
const firewalledRestart: Goal = ['only voter crashes', 'restarted newcomer refuses a query'];

export const storiesOfKubernetes: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'kubernetes-cold': [['newcomer bootstraps', 'newcomer joins']],
  'kubernetes-recreate': [['terminating voter closes', 'mesh size is 0', 'newcomer bootstraps']],
  'kubernetes-voter-of-2': [['only voter crashes', 'survivor bootstraps']],
  'kubernetes-beside-crashing-release': [['booting peer crashes', 'lone newcomer bootstraps']],
  'kubernetes-update': [['newcomer joins', 'terminating voter loses its vote']],
  'kubernetes-update-listed-late': [lateRollout],
  'kubernetes-update-listed-very-late': [lateRollout],
  'kubernetes-outage': [
    ['voter gets no list', 'terminating voter loses its vote', 'voter gets no list'],
  ],
  'kubernetes-without-role': [['newcomer gets no list', 'newcomer joins', 'member gets no list']],
  'kubernetes-successor-unlisted': [['only voter closes', 'hidden peer runs during a bootstrap']],
  'kubernetes-young-voter-ends': [
    ['only voter closes', 'unlisted peer exits', 'hidden peer runs during a bootstrap'],
  ],
  'kubernetes-vote-moves-while-blind': [
    ['newcomer gets no list', 'cut-off member gains a vote'],
    ['newcomer pauses', 'cut-off member gains a vote'],
  ],
  'kubernetes-voters-meet-again': [
    ['survivor answers a query', 'cut-off voter regains its quorum'],
  ],
  'kubernetes-holder-unlisted': [
    ['only voter crashes', 'hidden peer loses a lock', 'newcomer bootstraps'],
  ],
  'kubernetes-terminating-without-close': [
    ['terminating voter loses its vote', 'terminating member crashes'],
  ],
  'kubernetes-terminating-hidden': [
    ['cut-off member loses its quorum', 'terminating voter ignores a query'],
  ],
  'kubernetes-status-boots-slowly': [
    ['only voter crashes', 'dead voter refuses a query', 'lone survivor bootstraps'],
  ],
  'kubernetes-status-new-pod-boots': [
    ['voter crashes', 'voter crashes', 'booting peer refuses a query', 'survivor bootstraps'],
  ],
  'kubernetes-status-stopped-and-silent': [
    ['only voter crashes', 'stopped voter ignores a query', 'survivor bootstraps'],
  ],
  'kubernetes-status-start-is-late': [stoppedSuccessor],
  'kubernetes-status-end-is-late': [['a status was late', ...stoppedSuccessor]],
  'kubernetes-firewall-both-restart': [firewalledRestart],
  'kubernetes-firewall-late-restart': [firewalledRestart, ['a status was late']],
  'kubernetes-firewall-after-restarts': [
    [
      'restarted peer gains a vote',
      'restarted peer gains a vote',
      'restarted voter refuses a query',
    ],
  ],
  'kubernetes-firewall-hides-quorum': [
    ['firewalled voter refuses a query', 'firewalled voter gets a lock'],
  ],
  'kubernetes-firewall-majority-restarts': [
    ['restarted peer starts', 'restarted peer starts', 'firewalled survivor refuses a query'],
  ],
  'kubernetes-firewall-rejects': [
    ['firewalled peer refuses a query', 'peer waits (refusing-addresses)'],
  ],
  'kubernetes-chaos': chaosGoals,
  'kubernetes-chaos-listed-late': [...chaosGoals, ['overdue peer gets a list']],
  'kubernetes-chaos-of-restarts': [
    ...chaosGoals,
    ['a container was restarted at once', 'stopped newcomer gets a list'],
  ],
  'kubernetes-chaos-in-order': [[...rollout, ...rollout, ...rollout]],
  'kubernetes-platform-faults': [...chaosGoals, ['peer warns (port-in-use)']],
  'kubernetes-platform-faults-in-order': [['peer warns (port-in-use)', ...rollout, ...rollout]],
  'kubernetes-unusual-leases': chaosGoals,
  'kubernetes-swarm': [['voter crashes'], ['cut-off voter loses its quorum']],
});
