/**
 * Stories that break the discovery assumption with a running peer that is not listed (rule 13.22).
 * In the `unlisted-` stories, a rival cannot find that peer, and no lock may have two holders. In
 * the `unlisted-healthy-` stories, the rule must cost nothing. Times are in seconds.
 *
 * Only `unlisted-policy-rejects-job` calls `allowTwoMeshes`, for the two lease periods after the
 * label is removed. That is the rule's known gap for an unlisted holder.
 */

import type { SimNode, SimPeerOptions } from '../../../src/sim/index.ts';
import { hostOfNode } from '../../../src/sim/scenario/sim-node.ts';
import type { Instance, Placement } from '../../../src/sim/world/discovery.ts';
import { omitFromOwnList } from '../../support/own-list.ts';
import { allowTwoMeshes } from '../../support/rule-checks/run-checks.ts';
import { drainOf } from './chaos.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { confirm, hasQuorum, start, votes } from './stories-of-bootstrap.ts';
import { delayStatuses, firstLock, podOf, pods } from './stories-of-kubernetes.ts';
import { type Goal, rollout, withGoals } from './story-goals.ts';
import { setLabel, unbindToken } from './unlisted-pods.ts';

/** What a network policy does with the connections that it does not admit. */
type Policy = 'drops' | 'rejects';

/** Longer than any story. */
const neverMs = 3_000_000;

function instanceOf(node: SimNode): Instance {
  const instance = hostOfNode.get(node)?.instance;
  if (!instance) throw new Error(`${node.id} is not an instance`);
  return instance;
}

function startBeside(run: DeployedRun, other: SimNode, shares: Placement['shares']): SimNode {
  run.platformEffects.discovery.nextPlacement = { shares, with: instanceOf(other) };
  return start(run, 1);
}

/** Starts a pod that the selector does not match, or a program that DNS never lists. */
async function startBatchProgram(run: DeployedRun, peer?: SimPeerOptions): Promise<SimNode> {
  const node = run.add(1, { boot: 100, lag: 0, peer });
  const { pod } = instanceOf(node);
  if (pod === undefined) run.deployment.unlist(node.id);
  else setLabel(pod, false);
  await run.until(() => isReady(node), 60);
  return node;
}

/** Blocks a node's new connections, and sometimes its open ones too. @returns what ends that */
function applyPolicy(run: DeployedRun, node: SimNode, policy: Policy): () => void {
  if (run.sim.random.chance(0.5)) return run.platformEffects.blockDials(node, policy);
  run.deployment.isolate([node.id], { refuses: policy === 'rejects' });
  return () => run.sim.heal();
}

/** Fails the run unless a new instance gets a lock after at most a resignation and a bootstrap. */
async function awaitRival(run: DeployedRun, rival: SimNode): Promise<void> {
  const { leaseMs } = run.platformEffects;
  await firstLock(run, [rival], (run.delayMs + 2 * leaseMs) / 1_000 + 15);
  await run.pass(5);
}

function checkVote(run: DeployedRun, node: SimNode): void {
  run.check('listing', !votes(node), `${node.id} is unlisted, but has a vote`);
}

/**
 * The voters lose their labels, so the network policy no longer admits them, and the ReplicaSet
 * replaces them. Any other pod is a listed holder.
 */
async function removeLabels(run: DeployedRun, policy: Policy): Promise<void> {
  const { deployment, sim } = run;
  await run.warm(sim.random.pick([1, 1, 2, 3, 4]));
  await run.pass(0, 12);
  const { voters } = deployment;
  run.hidesVoters = true;
  const ends = voters.map((voter) => applyPolicy(run, voter, policy));
  for (const voter of voters) setLabel(podOf(voter), false);
  await awaitRival(run, run.add(5, { boot: run.ms(0.1, 3), lag: 0 }));
  for (const voter of voters) setLabel(podOf(voter), true);
  for (const end of ends) end();
}

/** The only voter loses its label while a Job holds locks. The rival can reach neither. */
async function removeLabelBesideJob(run: DeployedRun, policy: Policy): Promise<void> {
  const { deployment, platformEffects } = run;
  const voter = run.pick('voter');
  const job = await startBatchProgram(run);
  await job.run(({ peer }) => peer.acquire('first'));
  await run.pass(0, 5);
  deployment.isolate('zone-1', { from: 'zone-5', refuses: policy === 'rejects' });
  setLabel(podOf(voter), false);
  // This is a documented gap. After a refusal, the voter keeps its vote for a lease, and the Job
  // keeps its locks for one more. Without a refusal, a startup time of 1 s closes the gap.
  if (policy === 'rejects') {
    const gapMs = 2 * platformEffects.leaseMs;
    run.hasOneMesh = false;
    allowTwoMeshes(run.sim, gapMs);
    void run.sim.sleep(gapMs).then(() => (run.hasOneMesh = true));
  }
  await awaitRival(run, run.add(5, { boot: run.ms(1, 2), lag: 0 }));
  await run.pass(10);
  setLabel(podOf(voter), true);
  deployment.kill(job.id);
  run.sim.heal();
}

/** A member loses its label, which it cannot know, and then gets the vote of the closing voter. */
async function passVoteToUnlistedPod(run: DeployedRun): Promise<void> {
  const [old, member] = [run.pick('voter'), run.pick('member')];
  setLabel(podOf(member), false);
  await run.pass(0, 30);
  const refuses = run.sim.random.chance(0.5);
  run.deployment.isolate([member.id], { from: 'zone-5', refuses });
  await run.deployment.remove(old.id);
  await awaitRival(run, start(run, 5));
  setLabel(podOf(member), true);
  run.sim.heal();
}

/** The only voter reads that it has lost its label, and pauses until the rival has a mesh. */
async function pauseUnlistedVoter(run: DeployedRun): Promise<void> {
  const voter = run.pick('voter');
  run.deployment.isolate([voter.id], { refuses: true });
  setLabel(podOf(voter), false);
  const rival = start(run, 5);
  await run.pass(3, 9);
  voter.pause(run.ms(6, 9.5));
  await awaitRival(run, rival);
  await run.pass(10);
  setLabel(podOf(voter), true);
  run.sim.heal();
}

/**
 * A dead node's pod stays listed as running, and a pod outside the selector gets its IP address.
 * Later, a new pod replaces the dead one, and cannot reach that worker.
 */
async function reuseIpOfDeadPod(run: DeployedRun, hasBoundToken: boolean): Promise<void> {
  const { deployment } = run;
  const dead = run.pick('voter');
  deployment.kill(dead.id, { lag: neverMs, network: 'silent' });
  await run.pass(2, 5);
  const worker = startBeside(run, dead, 'ip');
  confirm(run, () => instanceOf(worker).ip === instanceOf(dead).ip);
  setLabel(podOf(worker), false);
  if (!hasBoundToken) unbindToken(podOf(worker));
  // After 60 s, a peer accepts any "running" status (rule 13.19).
  await run.pass(80, 90);
  // With a bound token, the worker never votes, so it needs no list to be safe. Without one, it
  // votes under the dead pod's entry, and must resign once that entry is gone.
  if (hasBoundToken) deployment.failAnswers({ zone: worker.zone });
  else confirm(run, () => votes(worker));
  deployment.unlist(dead.id);
  deployment.isolate([worker.id], { refuses: run.sim.random.chance(0.5) });
  await awaitRival(run, start(run, 5));
  deployment.kill(worker.id);
  run.sim.heal();
}

/**
 * A pod runs a second peer in a sidecar, which finds the port in use. The main container crashes,
 * and the sidecar takes the port and the vote before the API shows the pod as stopped.
 */
async function stopMainContainer(run: DeployedRun, isBusy: boolean): Promise<void> {
  const { deployment, platformEffects } = run;
  const main = run.pick('voter');
  const sidecar = startBeside(run, main, 'pod');
  await run.until(() => isReady(sidecar), 30);
  await run.pass(3);
  delayStatuses(main, 40);
  main.crash();
  await run.until(() => votes(sidecar), 39);
  // A busy peer neither reads its list nor responds, so only the rival can prevent split brain.
  const endStall = isBusy ? platformEffects.stallLookUps(sidecar) : () => {};
  await run.until(() => podOf(main).shown.container === 'stopped', 40);
  deployment.isolate('zone-1', { refuses: !isBusy && run.sim.random.chance(0.5) });
  start(run, 5);
  await run.pass(40);
  endStall();
  run.sim.heal();
  await run.pass(10);
  for (const { id } of [sidecar, main]) deployment.kill(id);
}

/** The only listed instance restarts gracefully, and its successor cannot reach a batch program. */
async function restartBesideBatchProgram(run: DeployedRun, peer?: SimPeerOptions): Promise<void> {
  const { deployment, sim } = run;
  const old = run.pick('voter');
  const batch = await startBatchProgram(run, peer);
  await batch.run(({ peer }) => peer.acquire('first'));
  await run.pass(0, sim.random.pick([1, 45]));
  // A second program has no vote, and keeps its locks for a lease after the voter has resigned.
  const programs = sim.random.chance(0.5) ? [batch, await startBatchProgram(run, peer)] : [batch];
  deployment.isolate('zone-1', { from: 'zone-5', refuses: sim.random.chance(0.5) });
  await old.stop();
  deployment.kill(old.id, { lag: 0 });
  await awaitRival(run, start(run, 5));
  for (const { id } of programs) deployment.kill(id);
  sim.heal();
}

/**
 * A batch program has the vote. Two new instances clear the address of a third while it boots, and
 * a partition then leaves that third instance with the batch program.
 */
async function offerVoteToClearedPeer(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const old = run.pick('voter');
  await startBatchProgram(run);
  await run.pass(35);
  deployment.isolate('zone-1', { from: 'zone-5' });
  await old.stop();
  deployment.kill(old.id, { lag: 0 });
  const rivals = [start(run, 5), start(run, 5)];
  run.add(2, { boot: run.ms(8, 20), lag: 0 });
  await run.pass(6);
  deployment.isolate('zone-2', { from: 'zone-5' });
  await firstLock(run, rivals, 60);
  await run.pass(5);
  sim.heal();
}

/** The site of two new batch programs loses its uplink, and with it DNS. */
async function cutOffBatchPrograms(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const instance = run.pick('voter');
  const programs = await Promise.all([startBatchProgram(run), startBatchProgram(run)]);
  await programs[0].run(({ peer }) => peer.acquire('first'));
  await run.pass(1, 15);
  deployment.isolate('zone-1');
  deployment.failAnswers({ zone: 'zone-1' });
  await awaitRival(run, instance);
  for (const { id } of programs) deployment.kill(id);
  sim.heal();
}

/**
 * A new batch program has the vote. Three new instances clear the addresses of two more while those
 * boot, and a partition then leaves these two with the batch program.
 */
async function offerGrowthToClearedPeers(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const old = run.pick('voter');
  const batch = await startBatchProgram(run);
  deployment.isolate('zone-1', { from: 'zone-5' });
  await old.stop();
  deployment.kill(old.id, { lag: 0 });
  const rivals = [start(run, 5), start(run, 5), start(run, 5)];
  for (const boot of [run.ms(8, 12), run.ms(8, 12)]) run.add(2, { boot, lag: 0 });
  await run.pass(6);
  deployment.isolate('zone-2', { from: 'zone-5' });
  await firstLock(run, rivals, 60);
  await run.pass(5);
  deployment.kill(batch.id);
  sim.heal();
}

/** An operator removes one pod's label to examine the pod, and later restores it. */
async function removeAndRestoreLabel(run: DeployedRun, role: 'voter' | 'member'): Promise<void> {
  const { deployment, service, sim } = run;
  const node = run.pick(role);
  await run.pass(0, 12);
  setLabel(podOf(node), false);
  // A ReplicaSet replaces the pod. A StatefulSet cannot, because the name is taken.
  if (sim.random.chance(0.7)) deployment.add();
  await run.pass(25, 40);
  const others = deployment.instances.filter((it) => it !== node);
  if (others.length > 0) checkVote(run, node);
  if (others.length > 0 && role === 'voter') {
    run.check('warnings', service.warnings.has('not-listed'), 'No peer warns of not-listed');
  }
  setLabel(podOf(node), true);
  await run.pass(10);
  for (const { id } of others) await deployment.remove(id, drainOf(run));
  await run.until(() => votes(node), 2);
  await run.pass(15);
}

/**
 * The last pod of a scale-down loses its label while it is still dialing the removed pods. The API
 * no longer lists them. Otherwise, they could hide a rival, and the voter would have to resign.
 */
async function removeLabelAfterScaleDown(run: DeployedRun): Promise<void> {
  const { deployment } = run;
  const node = run.pick('voter');
  const others = deployment.instances.filter((it) => it !== node);
  await Promise.all(others.map(({ id }) => deployment.remove(id)));
  await run.pass(0, 3);
  setLabel(podOf(node), false);
  deployment.add();
  await run.pass(25);
  checkVote(run, node);
  await deployment.remove(node.id);
}

/** A rolling update offers votes to a member that does not know that it has lost its label. */
async function updateBesideUnlistedMember(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([2, 4]));
  const member = run.pick('member');
  setLabel(podOf(member), false);
  await run.pass(0, 30);
  await replaceAllBut(run, member);
  await run.pass(15);
  checkVote(run, member);
  await run.deployment.remove(member.id);
}

async function replaceAllBut(run: DeployedRun, kept: SimNode): Promise<void> {
  const { deployment, platformEffects } = run;
  for (const old of deployment.instances.filter((it) => it !== kept)) {
    const next = deployment.add();
    const hasIp = (): boolean => !platformEffects.discovery.awaitsIp(instanceOf(next));
    await run.until(() => isReady(next) && hasIp(), 60);
    await deployment.remove(old.id, drainOf(run));
  }
}

/** The API returns no pods for 20 s. */
async function listNoPods(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([1, 2, 3, 4]));
  await run.pass(0, 12);
  const all = run.deployment.instances.map(podOf);
  for (const pod of all) setLabel(pod, false);
  await run.pass(20);
  for (const pod of all) setLabel(pod, true);
  await run.pass(15);
}

/** DNS lists an instance from its first successful readiness probe until its shutdown begins. */
async function updateWithReadyOnlyDns(run: DeployedRun): Promise<void> {
  const { deployment, platformEffects } = run;
  for (const old of deployment.instances) {
    await run.pass(0, 30);
    const next = deployment.add({ lag: neverMs });
    await run.until(() => isReady(next), 90);
    // The application may become ready long after its peer.
    await run.pass(0, 40);
    platformEffects.discovery.list(instanceOf(next));
    deployment.unlist(old.id);
    await deployment.remove(old.id, drainOf(run));
  }
  await run.pass(45);
}

/** A batch program runs beside two listed instances, which are then updated. */
async function runBesideBatchProgram(run: DeployedRun): Promise<void> {
  const batch = await startBatchProgram(run);
  await run.pass(0, 60);
  await replaceAllBut(run, batch);
  await run.pass(45);
  confirm(run, () => hasQuorum(batch));
  checkVote(run, batch);
  await run.deployment.remove(batch.id);
}

/** Two batch programs run beside the only instance. */
async function runBesideTwoBatchPrograms(run: DeployedRun): Promise<void> {
  const programs = await Promise.all([startBatchProgram(run), startBatchProgram(run)]);
  await run.pass(1, 60);
  for (const program of programs) checkVote(run, program);
  run.check('warnings', !run.service.warnings.has('unsettled'), 'A peer warns of unsettled');
  for (const { id } of programs) await run.deployment.remove(id);
}

/** Each instance restarts with a function that returns only the other instances. */
async function restartWithListsOfOthers(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([2, 3, 4]));
  for (const node of run.deployment.instances) {
    omitFromOwnList(instanceOf(node));
    await node.stop(drainOf(run));
    await node.restart();
    await run.until(() => isReady(node), 25);
    await run.pass(0, 20);
  }
  await run.pass(60);
}

/** Two instances exit without `close()`, each as soon as its unlisted replacement is ready. */
async function updateTwoWithoutClose(run: DeployedRun): Promise<void> {
  const { deployment } = run;
  for (const old of [run.pick('member'), run.pick('voter')]) {
    const next = deployment.add({ boot: 1_000, lag: 28_000 });
    await run.until(() => isReady(next), 25);
    old.crash();
    await run.pass(1);
    deployment.kill(old.id);
  }
  await run.pass(45);
}

/** A script with a short delay, listed or not, exits right after a rolling update. */
async function updateBesideScript(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  await run.warm(sim.random.pick([1, 2, 3]));
  const script = deployment.add({ peer: { discoveryDelay: 1_000 } });
  if (sim.random.chance(0.5)) deployment.unlist(script.id);
  await run.pass(6, 60);
  await replaceAllBut(run, script);
  await deployment.remove(script.id, drainOf(run));
  await run.pass(45);
}

const kubernetes = pods(2);
/** The story decides when each pod is listed. The first pod runs in zone 1. */
const onePod = { ...pods(0), warm: [1] } as const;
const leases = [2, 4, 10, 10, 30];
const healthyPods = { ...kubernetes, severity: 'orderly', share: 1 / 2 } as const;
const healthyDns = { isBrief: true, severity: 'orderly', share: 1 / 2 } as const;
const exactDns = { discovery: { cache: 0, lag: 0, zones: 5 }, isBrief: true, warm: [1] } as const;

function labelOf(role: 'voter' | 'member', warm: number): Plot {
  return { ...healthyPods, warm, play: (run) => removeAndRestoreLabel(run, role) };
}

const plots = {
  'unlisted-policy-drops': { ...kubernetes, leases, play: (run) => removeLabels(run, 'drops') },
  'unlisted-policy-rejects': { ...kubernetes, leases, play: (run) => removeLabels(run, 'rejects') },
  'unlisted-policy-drops-job': { ...onePod, play: (run) => removeLabelBesideJob(run, 'drops') },
  'unlisted-policy-rejects-job': { ...onePod, play: (run) => removeLabelBesideJob(run, 'rejects') },
  'unlisted-member-gets-vote': { ...pods(0), warm: [1, 2], play: passVoteToUnlistedPod },
  'unlisted-voter-pauses': { ...onePod, play: pauseUnlistedVoter },
  'unlisted-reused-ip': { ...onePod, play: (run) => reuseIpOfDeadPod(run, true) },
  'unlisted-reused-ip-unbound-token': { ...onePod, play: (run) => reuseIpOfDeadPod(run, false) },
  'unlisted-sidecar': { ...onePod, play: (run) => stopMainContainer(run, false) },
  'unlisted-sidecar-is-busy': { ...onePod, play: (run) => stopMainContainer(run, true) },
  'unlisted-batch-program': { ...exactDns, leases, play: restartBesideBatchProgram },
  'unlisted-batch-program-short-delay': {
    ...exactDns,
    peer: { discoveryDelay: 2_000 },
    play: restartBesideBatchProgram,
  },
  'unlisted-batch-program-longer-delay': {
    ...exactDns,
    peer: { discoveryDelay: 2_000 },
    play: (run) => restartBesideBatchProgram(run, { discoveryDelay: 30_000 }),
  },
  'unlisted-batch-program-longer-lease': {
    ...exactDns,
    play: (run) => restartBesideBatchProgram(run, { lease: 60_000 }),
  },
  'unlisted-programs-are-cut-off': { ...exactDns, warm: [5], play: cutOffBatchPrograms },
  'unlisted-voter-could-grow': { ...exactDns, play: offerGrowthToClearedPeers },
  'unlisted-successor-is-cleared': { ...exactDns, play: offerVoteToClearedPeer },
  'unlisted-healthy-voter-of-1': labelOf('voter', 1),
  'unlisted-healthy-voter-of-2': labelOf('voter', 2),
  'unlisted-healthy-voter-of-3': labelOf('voter', 3),
  'unlisted-healthy-voter-of-4': labelOf('voter', 4),
  'unlisted-healthy-after-scale-down': {
    ...healthyPods,
    ...pods(0),
    warm: 10,
    play: removeLabelAfterScaleDown,
  },
  'unlisted-healthy-member-of-2': labelOf('member', 2),
  'unlisted-healthy-member-of-4': labelOf('member', 4),
  'unlisted-healthy-member-in-update': { ...healthyPods, play: updateBesideUnlistedMember },
  'unlisted-healthy-empty-lists': { ...healthyPods, play: listNoPods },
  'unlisted-healthy-ready-only-dns-1': { ...healthyDns, warm: 1, play: updateWithReadyOnlyDns },
  'unlisted-healthy-ready-only-dns-3': { ...healthyDns, warm: 3, play: updateWithReadyOnlyDns },
  'unlisted-healthy-batch-program': { ...healthyDns, warm: 2, play: runBesideBatchProgram },
  'unlisted-healthy-two-programs': { ...healthyDns, warm: 1, play: runBesideTwoBatchPrograms },
  'unlisted-healthy-lists-of-others': { ...healthyDns, play: restartWithListsOfOthers },
  'unlisted-healthy-no-close': {
    ...exactDns,
    severity: 'minor',
    warm: 2,
    play: updateTwoWithoutClose,
  },
  'unlisted-healthy-script': { ...healthyDns, play: updateBesideScript },
} satisfies Record<string, Plot>;

const resignation: Goal = ['hidden voter resigns (unlisted)', 'newcomer bootstraps'];
const batchProgram: Goal = ['unlisted holder gains a vote', ...resignation];
const relabeling: Goal = ['unlisted voter loses its vote', 'terminating voter loses its vote'];
const unlistedMember: Goal = ['unlabeled member gets a lock', 'terminating voter loses its vote'];
const readyOnlyDns: Goal = ['overdue peer gets a lock', 'closing voter loses its vote'];

export const storiesOfUnlistedPeers: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'unlisted-policy-drops': [resignation],
  'unlisted-policy-rejects': [resignation],
  'unlisted-policy-drops-job': [resignation, ['hidden peer loses a lock']],
  'unlisted-policy-rejects-job': [resignation, ['hidden peer loses a lock']],
  'unlisted-member-gets-vote': [['unlisted member gains a vote', ...resignation]],
  'unlisted-voter-pauses': [['hidden voter pauses', 'paused voter runs during a bootstrap']],
  'unlisted-reused-ip': [
    ['only voter crashes', 'newcomer gets no list', 'cut-off newcomer runs during a bootstrap'],
  ],
  'unlisted-reused-ip-unbound-token': [
    ['only voter crashes', 'newcomer bootstraps', ...resignation],
  ],
  'unlisted-sidecar': [
    ['only voter crashes', 'stopped voter resigns (unlisted)', 'newcomer bootstraps'],
  ],
  'unlisted-sidecar-is-busy': [['only voter crashes', 'stopped voter ignores a query']],
  'unlisted-batch-program': [batchProgram],
  'unlisted-batch-program-short-delay': [batchProgram],
  'unlisted-batch-program-longer-delay': [batchProgram],
  'unlisted-batch-program-longer-lease': [batchProgram],
  'unlisted-programs-are-cut-off': [['hidden peer loses a lock', 'hidden survivor gets no list']],
  'unlisted-voter-could-grow': [
    ['booting peer refuses a query', 'cut-off newcomer joins', ...resignation],
  ],
  'unlisted-successor-is-cleared': [
    ['booting peer refuses a query', 'cut-off newcomer joins', ...resignation],
  ],
  'unlisted-healthy-voter-of-1': [relabeling],
  'unlisted-healthy-voter-of-2': [relabeling],
  'unlisted-healthy-voter-of-3': [relabeling],
  'unlisted-healthy-voter-of-4': [relabeling],
  'unlisted-healthy-after-scale-down': [['mesh size is 1', 'unlisted voter loses its vote']],
  'unlisted-healthy-member-of-2': [unlistedMember],
  'unlisted-healthy-member-of-4': [unlistedMember],
  'unlisted-healthy-member-in-update': [
    ['unlisted member gains a vote', 'unlisted voter loses its vote'],
  ],
  'unlisted-healthy-empty-lists': [['unlisted voter warns (not-listed)', 'voter gets a lock']],
  'unlisted-healthy-ready-only-dns-1': [readyOnlyDns],
  'unlisted-healthy-ready-only-dns-3': [readyOnlyDns],
  'unlisted-healthy-batch-program': [[...rollout, ...rollout, 'unlisted member closes']],
  'unlisted-healthy-two-programs': [
    ['mesh size is 3', 'unlisted member closes', 'unlisted member closes'],
  ],
  'unlisted-healthy-lists-of-others': [
    ['restarted peer gains a vote', 'unlisted voter gets a list'],
  ],
  'unlisted-healthy-no-close': [['peer crashes', 'unlisted newcomer joins', 'voter crashes']],
  'unlisted-healthy-script': [[...rollout, 'unlisted member closes']],
});
