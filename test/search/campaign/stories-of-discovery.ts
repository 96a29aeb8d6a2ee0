/**
 * Stories of meshes with `discover`, with the default lease and `discoveryDelay`. Times are in
 * seconds.
 */

import { type SimNode, type SimPeerOptions, swarm } from '../../../src/sim/index.ts';
import { hostOfNode } from '../../../src/sim/scenario/sim-node.ts';
import { chaos, chaosGoals, drainOf, ofMachines, ofPlatforms, orderlyChaos } from './chaos.ts';
import { jobsAfterPause, jobsInDeploys, jobsWithoutVoter } from './deployed-jobs.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { reach } from './job-terms.ts';
import { withPermits } from './stories-of-permits.ts';
import { type Goal, type Goals, rollout, withGoals } from './story-goals.ts';

type Play = Plot['play'];

const noCache = { discovery: { cache: 0 }, peer: { discoveryDelay: 0 } };
const folder = { discovery: { source: 'folder' } } as const;
/** Thirty instances cost as much as fifty small runs. */
const rare = { share: 1 / 8 };
/** Each seed of these stories has other faults. */
const often = { share: 1 };
const orderly = { severity: 'orderly' } as const;

const roll: Play = (run) => run.deployment.roll(drainOf(run));

function scale(...counts: readonly number[]): Play {
  return async (run) => {
    for (const [at, count] of counts.entries()) {
      if (at > 0) await run.pass(45);
      await run.deployment.scale(count, drainOf(run));
    }
  };
}

function crashVoters(count: number): Play {
  return (run) => {
    for (const node of voters(run, count)) run.crash(node);
  };
}

function voters({ deployment, sim }: DeployedRun, count: number): readonly SimNode[] {
  return sim.random.shuffled(deployment.voters).slice(0, count);
}

function isolateVoter(run: DeployedRun): Promise<void> {
  run.deployment.isolate(run.pick('voter').zone, { for: 120_000 });
  return run.pass(120);
}

/** Adds an instance, and removes the only voter once the new instance is ready. */
async function replaceVoter(run: DeployedRun, zone: number, lag?: number): Promise<void> {
  const old = run.pick('voter');
  const next = run.add(zone, { boot: 250, lag });
  await run.until(() => isReady(next), 60);
  await run.deployment.remove(old.id);
}

function ipOf(node: SimNode): string | undefined {
  return hostOfNode.get(node)?.instance?.ip;
}

function hideTwoVoters(refuses: boolean, seconds: number): Play {
  return (run) => {
    run.deployment.isolate(
      voters(run, 2).map(({ id }) => id),
      { refuses },
    );
    return run.breakAssumption(seconds);
  };
}

/** The platform replaces instances that still run behind a partition. */
function evict(answers?: 'failAnswers' | 'freezeAnswers'): Plot {
  const play: Play = async (run) => {
    const { deployment } = run;
    deployment.isolate('zone-1');
    if (answers !== undefined) deployment[answers]({ zone: 'zone-1' });
    await run.pass(20);
    for (const { id } of deployment.instances) {
      deployment.unlist(id);
      run.add(2);
    }
    await run.breakAssumption(150);
    run.check('story', run.service.warnings.has('two-meshes'), 'No split brain occurred');
  };
  return { warm: [1, 1, 1], play };
}

/** Rolls out other options, and then the old options again. */
function rollBack(...releases: readonly (readonly [SimPeerOptions, SimPeerOptions])[]): Play {
  return async (run) => {
    await run.warm(run.sim.random.pick([1, 2, 3, 5]));
    for (const peer of run.sim.random.pick(releases)) {
      await run.deployment.roll({ ...drainOf(run), peer });
      await run.until(() => run.deployment.instances.every((node) => run.has(node, peer)), 60);
    }
  };
}

/** The only voter ends while its clock is ahead. One other peer knows its tokens. */
function clockAhead(isFounderCut: boolean): Plot {
  const play: Play = async (run) => {
    const { deployment, service } = run;
    const [voter, founder] = [run.pick('voter'), run.pick('member')];
    if (isFounderCut) deployment.isolate([founder.id]);
    // A single jump would count as a pause (rule 13.9).
    for (let count = 0; count < 15; count += 1) {
      await run.pass(2);
      voter.clock.jump(20_000);
    }
    const member = isFounderCut ? deployment.add() : founder;
    service.tokens.clear();
    await run.until(() => service.tokens.has(member.id), 60);
    deployment.kill(voter.id);
    await run.pass(10);
    const before = service.tokens.get(member.id) ?? 0;
    service.tokens.clear();
    run.sim.heal();
    await run.until(() => service.tokens.size > 0, 90);
    const after = Math.min(...service.tokens.values());
    run.check('tokens', after > before, `The token ${after} follows ${before}`);
  };
  return { warm: 2, play };
}

/** A member keeps its links, but its votes are never fresh (rules 5.10, 13.15). */
async function slowMember(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const slow = run.pick('member');
  const granted: number[] = [];
  const ask = (node: SimNode, place: number): void => {
    void node.run(({ peer }) => peer.locks.request('y', () => granted.push(place)));
  };
  // A message takes 1 ms in this story, so the factor is the delay.
  for (const { id } of deployment.voters) sim.link(id, slow.id).slow(run.ms(4.2, 5));
  await run.pass(10);
  for (const place of [1, 2, 3, 4, 5]) {
    ask(slow, place);
    await run.pass(0, 0.5);
  }
  ask(run.pick('voter'), 0);
  await run.until(() => granted.includes(0), 15);
  await run.pass(0, 20);
  reach(sim, 'a voter overtook a slow member', granted[0] === 0);
  sim.heal();
  await run.until(() => granted.length === 6, 15);
  const isInOrder = granted.every((place, at) => place === at);
  run.check('calls', isInOrder, `The calls for y are granted in the order ${granted}`);
}

const plots = {
  'cold-1': { play: scale(1) },
  'cold-3': { play: scale(3) },
  'cold-30': { ...rare, play: scale(30) },
  'cold-3-no-cache': { ...noCache, play: scale(3) },
  'cold-folder': { ...folder, holdsNothing: true, play: scale(4) },
  'cold-growing': {
    async play(run) {
      for (let count = 0; count < 10; count += 1)
        await run.pass(20).then(() => run.deployment.add());
    },
  },
  'cold-one-broken': {
    async play({ deployment }) {
      await deployment.scale(2);
      deployment.add().crash();
    },
  },
  'scale-1-2-30-1': { ...rare, ...orderly, warm: 1, play: scale(2, 30, 1) },
  'scale-3-0-3': {
    warm: 3,
    async play(run) {
      void run.deployment.scale(0, drainOf(run));
      await run.pass(5, 20);
      await run.deployment.scale(3);
    },
  },
  'roll-1': { ...orderly, warm: 1, play: roll },
  'roll-2': { ...orderly, warm: 2, play: roll },
  'roll-3-then-dns-down': {
    ...orderly,
    warm: 3,
    async play(run) {
      await roll(run);
      await run.pass(90);
      run.deployment.failAnswers({ for: 120_000 });
    },
  },
  'roll-30': { ...rare, ...orderly, warm: 30, play: roll },
  'roll-folder': { ...orderly, ...folder, warm: 4, play: roll },
  'roll-1-killed': {
    warm: 1,
    async play(run) {
      run.deployment.add();
      await run.pass(6);
      run.deployment.kill('a');
    },
  },
  'crash-1-of-1': { warm: 1, play: crashVoters(1) },
  'crash-voter-of-2': { warm: 2, play: crashVoters(1) },
  'crash-2-of-3': { warm: 3, play: crashVoters(2) },
  'crash-folder': { ...folder, warm: 4, play: crashVoters(2) },
  'crash-one-by-one': {
    severity: 'minor',
    warm: 3,
    async play(run) {
      for (let count = 0; count < 5; count += 1) await run.pass(30).then(() => crashVoters(1)(run));
    },
  },
  // The member queries the unresponsive address only if the restart takes longer than a lease.
  'crash-with-sidecar': {
    warm: 2,
    play: (run) => run.crash(run.pick('voter'), run.ms(1, 30), 'silent'),
  },
  'crashing-release': {
    severity: 'minor',
    warm: 1,
    async play(run) {
      const untilMs = run.sim.now + 120_000;
      const crashAgain = async (node: SimNode): Promise<void> => {
        while (run.sim.now < untilMs) {
          await run.until(() => node.isUp, 30);
          await run.pass(2, 9);
          run.crash(node, run.ms(5, 20));
        }
      };
      await Promise.all([run.add(2), run.add(3)].map(crashAgain));
    },
  },
  'host-dies-spread': {
    severity: 'minor',
    warm: [1, 1, 1, 1, 2, 3],
    play(run) {
      run.killZone('zone-1', 120_000);
      return run.pass(60);
    },
  },
  'host-dies-1-of-1': {
    warm: [1],
    play(run) {
      run.killZone('zone-1', 120_000);
      run.add(2);
      return run.pass(120);
    },
  },
  'partition-1-of-3': { severity: 'minor', warm: 3, play: isolateVoter },
  'partition-1-of-2': { severity: 'minor', warm: 2, play: isolateVoter },
  'pause-1-of-1': {
    warm: 1,
    play(run) {
      run.pick('voter').pause(60_000);
      return run.pass(60);
    },
  },
  'slow-member': { severity: 'minor', network: 1, warm: 4, play: slowMember },
  'dns-frozen': {
    async play(run) {
      run.deployment.freezeAnswers({ zone: 'zone-2' });
      await run.warm([1]);
      run.deployment.freezeAnswers({ zone: 'zone-1' });
      run.add(2);
    },
    severity: 'minor',
  },
  // After a hand-over, a new instance gets the old address, behind a partition.
  'address-reused': {
    discovery: { cachePerZone: true, reuse: 1 },
    severity: 'minor',
    warm: [1],
    async play(run) {
      const oldIp = ipOf(run.pick('voter'));
      await replaceVoter(run, 2);
      await run.pass(2);
      run.deployment.isolate('zone-1', { for: 60_000 });
      reach(run.sim, 'an address was reused', ipOf(run.add(1, { boot: 250 })) === oldIp);
    },
  },
  // Behind a partition, the vote moves to an instance that is not listed yet.
  'listed-late': {
    discovery: { cache: 5_000, cachePerZone: true },
    severity: 'minor',
    warm: 2,
    async play(run) {
      const { zone } = run.pick('voter');
      run.deployment.isolate(zone, { for: 200_000 });
      await run.pass(40);
      await replaceVoter(run, Number(zone.at(-1)), 25_000);
    },
  },
  'holder-unlisted': {
    ...noCache,
    warm: 2,
    async play(run) {
      const { id } = run.pick('member');
      run.deployment.unlist(id);
      await run.pass(5);
      run.deployment.isolate([id], { for: 60_000 });
      run.crash(run.pick('voter'), 1_000);
    },
  },
  'voter-unlisted': {
    severity: 'minor',
    warm: 1,
    async play(run) {
      run.deployment.unlist('a');
      await run.pass(40);
      run.deployment.add();
    },
  },
  'wakes-unlisted': {
    warm: 1,
    play(run) {
      run.pick('voter').pause(120_000);
      run.deployment.unlist('a');
      run.deployment.add();
      return run.pass(120);
    },
  },
  // Each time that the answers drop the bootstrapping peer, the next peer begins its own wait (rule
  // 13.4).
  'eight-records': {
    ...rare,
    discovery: { cachePerZone: true, records: 8, zones: 10 },
    async play(run) {
      await run.deployment.scale(30);
      await run.until(() => run.deployment.instances.some(isReady), 600);
    },
  },
  'cluster-ip': { discovery: { source: 'cluster-ip' }, isBlockedBy: 'not-listed', play: scale(3) },
  'firewall-rejects': {
    isBlockedBy: 'refusing-addresses',
    async play({ deployment }) {
      await deployment.scale(3);
      for (const { id } of deployment.instances) deployment.isolate([id], { refuses: true });
    },
  },
  chaos: { ...often, discovery: { reuse: 0.5 }, play: chaos },
  'chaos-folder': { ...often, ...folder, play: chaos },
  'chaos-cache-per-zone': { ...often, discovery: { cachePerZone: true, reuse: 0.5 }, play: chaos },
  'chaos-listed-late': { ...often, discovery: { cache: 5_000, lag: 25_000 }, play: chaos },
  'chaos-no-cache': { ...often, ...noCache, discovery: { cache: 0, reuse: 0.5 }, play: chaos },
  'eight-records-cut': {
    ...rare,
    discovery: { records: 8 },
    warm: 30,
    play: hideTwoVoters(false, 200),
  },
  'partition-refuses': { warm: 5, play: hideTwoVoters(true, 100) },
  'evicted-fresh-dns': evict(),
  'evicted-no-dns': evict('failAnswers'),
  'evicted-frozen-dns': evict('freezeAnswers'),
  // A hand-over can take two leases. It must end before the platform kills, after 30 s.
  'roll-lease': {
    ...orderly,
    play: rollBack([{ lease: 5_000 }, { lease: 10_000 }], [{ lease: 13_000 }, { lease: 10_000 }]),
  },
  'roll-options': {
    ...orderly,
    play: rollBack(
      [{ allowSteal: true }, { allowSteal: false }],
      [{ maxClockDrift: 0.1 }, { maxClockDrift: 0.01 }],
    ),
  },
  'all-close-at-once': {
    warm: 5,
    async play(run) {
      const [{ instances }, sinceMs] = [run.deployment, run.sim.now];
      await Promise.all(instances.map((node) => node.stop()));
      const ms = run.sim.now - sinceMs;
      run.check('liveness', ms < 2_500, `The last peer closes after ${ms} ms`);
      await Promise.all(instances.map((node) => node.restart()));
    },
  },
  'scale-down-with-drain': {
    ...orderly,
    warm: 8,
    async play(run) {
      for (const count of [5, 2, 1]) {
        await run.deployment.scale(count, { drain: 8_000 });
        await run.pass(0, 10);
      }
    },
  },
  'crash-folder-without-holders': {
    ...folder,
    holdsNothing: true,
    warm: 2,
    play: crashVoters(1),
  },
  'clock-ahead-of-founder': clockAhead(true),
  'chaos-of-machines': {
    ...often,
    play: (run) => withPermits(run, () => chaos(run, [...ofPlatforms, ...ofMachines])),
  },
  'chaos-in-bursts': {
    ...often,
    ...noCache,
    discovery: { cache: 0, lag: 0 },
    play: (run) => chaos(run, [...ofPlatforms, ...ofMachines], [0.002, 0.02, 0.5, 15, 30]),
  },
  swarm: { ...often, nodes: 4, faults: swarm({ for: 100_000 }), play: (run) => run.pass(200) },
  'chaos-in-order': {
    ...often,
    ...orderly,
    warm: 2,
    play: (run) => withPermits(run, () => orderlyChaos(run)),
  },
  // The jump counts as a pause, so the voter resigns while the others still count on its vote.
  'voter-resigns': {
    severity: 'minor',
    warm: 3,
    play: (run) => run.pick('voter').clock.jump(31_000),
  },
  // Both meshes of the voter have the same configuration. The member knows only the first.
  'founds-twice': {
    warm: 2,
    async play(run) {
      const [voter, { id }] = [run.pick('voter'), run.pick('member')];
      run.deployment.unlist(id);
      run.deployment.isolate([id], { for: run.ms(85, 95) });
      voter.pause(35_000);
      await run.pass(30);
    },
  },
  'clock-ahead': clockAhead(false),
  // A partition hides the voter. The bootstrapping peer's answer omits it, but a younger peer's
  // answer has it.
  'voter-in-one-answer': {
    severity: 'minor',
    warm: [3],
    async play(run) {
      const founder = run.add(2, { boot: 70_000, lag: 0 });
      await replaceVoter(run, 1, 20_000);
      await run.pass(3);
      run.deployment.freezeAnswers({ zone: 'zone-2' });
      run.deployment.isolate('zone-1');
      await run.until(() => founder.isUp, 70);
      run.add(3);
    },
  },
  'jobs-roll-and-scale': jobsInDeploys,
  'jobs-voter-of-2-killed': jobsWithoutVoter,
  'jobs-founding-after-pause': jobsAfterPause,
} satisfies Record<string, Plot>;

const quorumCrash: Goal = ['voter crashes', 'voter crashes', 'survivor bootstraps'];
const splitBrain: Goal = ['unlisted voter runs during a bootstrap', 'peer warns (two-meshes)'];

function coldStart(size: number): Goals {
  return [['newcomer bootstraps', `mesh size is ${size}`]];
}

export const storiesOfDiscovery: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'cold-1': [['lone newcomer bootstraps']],
  'cold-3': coldStart(3),
  'cold-30': coldStart(30),
  'cold-3-no-cache': coldStart(3),
  'cold-folder': coldStart(4),
  'cold-growing': [['newcomer waits (discovery-delay)', 'peer starts', 'mesh size is 10']],
  'cold-one-broken': [['dead peer refuses a query', 'newcomer bootstraps']],
  'scale-1-2-30-1': [['mesh size is 30', 'closing voter loses its vote', 'mesh size is 1']],
  'scale-3-0-3': [['mesh size is 0', 'newcomer bootstraps', 'mesh size is 3']],
  'roll-1': [rollout],
  'roll-2': [rollout],
  'roll-3-then-dns-down': [[...rollout, 'voter gets no list', 'voter gets a lock']],
  'roll-30': [[...rollout, 'mesh size is 30']],
  'roll-folder': [rollout],
  'roll-1-killed': [['newcomer starts', 'only voter crashes', 'peer bootstraps']],
  'crash-1-of-1': [['lone voter crashes', 'restarted newcomer bootstraps']],
  'crash-voter-of-2': [['only voter crashes', 'survivor bootstraps']],
  'crash-2-of-3': [quorumCrash],
  'crash-folder': [quorumCrash],
  'crash-one-by-one': [['voter crashes', 'restarted peer gains a vote', 'restarted voter crashes']],
  'crash-with-sidecar': [['only voter crashes', 'dead voter ignores a query', 'peer bootstraps']],
  'crashing-release': [['peer crashes', 'restarted peer joins', 'restarted member crashes']],
  'host-dies-spread': [['voter crashes', 'mesh size is 2', 'dead voter loses its vote']],
  'host-dies-1-of-1': [['lone voter crashes', 'dead voter ignores a query', 'peer bootstraps']],
  'partition-1-of-3': [['cut-off voter loses its quorum', 'cut-off voter gets a lock']],
  'partition-1-of-2': [['cut-off member loses its quorum', 'cut-off voter gets a lock']],
  'pause-1-of-1': [['lone voter resigns (pause)', 'survivor bootstraps']],
  'slow-member': [['a voter overtook a slow member']],
  'dns-frozen': [['unlisted newcomer waits (not-listed)', 'voter gets a lock']],
  'address-reused': [
    ['an address was reused', 'cut-off newcomer gets a list', 'cut-off voter ignores a query'],
  ],
  'listed-late': [['cut-off member loses its quorum', 'unlisted peer gains a vote']],
  'holder-unlisted': [
    ['only voter crashes', 'hidden holder loses its quorum', 'newcomer bootstraps'],
  ],
  'voter-unlisted': [['newcomer starts', 'unlisted voter gets a list', 'newcomer joins']],
  'wakes-unlisted': [['paused voter runs during a bootstrap', 'unlisted voter resigns (pause)']],
  'eight-records': [['newcomer bootstraps', 'mesh size is 30', 'unlisted voter gets a list']],
  'cluster-ip': [['unlisted newcomer waits (not-listed)']],
  'firewall-rejects': [['firewalled peer refuses a query', 'peer waits (refusing-addresses)']],
  chaos: chaosGoals,
  'chaos-folder': [
    ['voter crashes', 'survivor bootstraps'],
    ['closing voter loses its vote'],
    ['voter pauses'],
  ],
  'chaos-cache-per-zone': chaosGoals,
  'chaos-listed-late': [...chaosGoals, ['overdue peer gets a list']],
  'chaos-no-cache': chaosGoals,
  'eight-records-cut': [['cut-off member loses its quorum', 'hidden voter gets a lock']],
  'partition-refuses': [['firewalled voter runs during a bootstrap', 'peer warns (two-meshes)']],
  'evicted-fresh-dns': [splitBrain],
  'evicted-no-dns': [['unlisted voter gets no list', ...splitBrain]],
  'evicted-frozen-dns': [splitBrain],
  'roll-lease': [['lease changes', 'lease changes']],
  'roll-options': [['option changes', 'option changes']],
  'all-close-at-once': [['voter closes', 'mesh size is 0', 'restarted newcomer bootstraps']],
  'scale-down-with-drain': [['closing holder loses its vote', 'mesh size is 1']],
  'crash-folder-without-holders': [['only voter crashes', 'survivor bootstraps']],
  'clock-ahead-of-founder': [
    ['only voter sees its clock jump', 'only voter crashes', 'survivor bootstraps'],
    ['cut-off member loses its quorum', 'newcomer joins'],
  ],
  'chaos-of-machines': [...chaosGoals, ['lease changes']],
  'chaos-in-bursts': chaosGoals,
  swarm: [['voter crashes'], ['cut-off voter loses its quorum']],
  'chaos-in-order': [[...rollout, ...rollout, ...rollout]],
  'voter-resigns': [['voter resigns (pause)', 'survivor joins']],
  'founds-twice': [
    ['only voter resigns (pause)', 'hidden member runs during a bootstrap', 'survivor joins'],
  ],
  'clock-ahead': [['only voter sees its clock jump', 'only voter crashes', 'survivor bootstraps']],
  'voter-in-one-answer': [
    ['unlisted peer gains a vote', 'newcomer starts', 'cut-off voter ignores a query'],
  ],
  'jobs-roll-and-scale': [[...rollout, 'a fire was known after all its callers had ended']],
  'jobs-voter-of-2-killed': [['only voter crashes', 'a fire was known in another mesh']],
  'jobs-founding-after-pause': [['only voter resigns (pause)', 'a fire was known in another mesh']],
});
