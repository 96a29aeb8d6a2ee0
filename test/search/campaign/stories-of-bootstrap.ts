/**
 * Stories that each target one rule in section 13, in situations that random faults almost never
 * reach. Times are in seconds. A bootstrapping peer announces itself after 30 s, and opens its mesh
 * after 40 s.
 */

import type { SimNode } from '../../../src/sim/index.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { withGoals } from './story-goals.ts';

/** The story decides when each instance is listed. No holder delays a bootstrapping peer. */
const exact = {
  discovery: { cache: 0, lag: 0, zones: 5 },
  holdsNothing: true,
  isBrief: true,
} as const;

/** Single-host mode has no partitions, so a cut link models a process that is slow to read. */
const folder = {
  discovery: { source: 'folder' },
  holdsNothing: true,
  isBrief: true,
  warm: 1,
} as const;

/** An instance that is listed this late still keeps the assumption. */
const lateMs = 29_000;

export function start(run: DeployedRun, zone: number, lag = 0): SimNode {
  return run.add(zone, { boot: 100, lag });
}

/** The clock of this instance is behind, so it counts as the oldest (rule 13.4). */
export function startFirstInLine(run: DeployedRun, zone: number, lag = 0): SimNode {
  const node = start(run, zone, lag);
  node.clock.jump(-run.sim.now - 1_000);
  return node;
}

/** A peer has its quorum before it is ready (rule 13.11). */
export function hasQuorum(node: SimNode): boolean {
  if (!node.isUp) return false;
  const { quorum, voters } = node.peer.status();
  return voters.filter(({ state }) => state === 'voting').length >= Math.max(1, quorum);
}

export function votes(node: SimNode): boolean {
  if (!hasQuorum(node)) return false;
  const { change, voters } = node.peer.status();
  return change === null && voters.some(({ id }) => id === node.peer.id);
}

/** After a change, a peer reports the loss of its quorum up to a second late. This shows when. */
export function waitOf(node: SimNode): string | undefined {
  return node.peer.status().discovery?.waiting?.code;
}

export function meshOf(node: SimNode): number | null {
  return node.peer.status().discovery?.foundedAt ?? null;
}

/** Fails the run if the story has missed its situation. */
export function confirm(run: DeployedRun, condition: () => boolean): void {
  run.check('story', condition(), `The story needs ${condition}`);
}

function confirmDelay(run: DeployedRun, founder: SimNode): void {
  const wait = waitOf(founder);
  run.check('story', wait === 'discovery-delay', `${founder.id} waits for ${wait}`);
}

/** Separates a node from others, and both sides notice at once. @returns what ends that */
export function cut({ sim }: DeployedRun, node: SimNode, others: readonly SimNode[]): () => void {
  const links = others.flatMap(({ id }) => [sim.link(node.id, id), sim.link(id, node.id)]);
  for (const link of links) link.hold();
  for (const link of links) link.break();
  return () => {
    for (const link of links) link.release();
  };
}

/** The only voter stops and leaves the list, as soon as `next` can take its vote. */
async function handOver(run: DeployedRun, voter: SimNode, next: SimNode): Promise<SimNode> {
  await run.until(() => hasQuorum(next), 10);
  await voter.stop();
  run.deployment.kill(voter.id);
  await run.until(() => votes(next), 2);
  return next;
}

/** Leaves an empty list, while a voter runs in zone 1 behind a partition from zone 2. */
function hideVoter(run: DeployedRun, voter = run.pick('voter'), lag = lateMs): Promise<SimNode> {
  run.deployment.isolate('zone-1', { from: 'zone-2' });
  return handOver(run, voter, start(run, 1, lag));
}

/**
 * Three voters lose each other. A bootstrapping peer reaches all three, and waits for so many
 * seconds.
 */
async function divideVoters(run: DeployedRun, seconds: number) {
  const { voters } = run.deployment;
  const ends = voters.map((voter, at) => cut(run, voter, voters.slice(at + 1)));
  await run.until(() => voters.every(waitOf), 15);
  const founder = startFirstInLine(run, 4);
  await run.pass(seconds);
  confirmDelay(run, founder);
  const reunite = (): void => {
    for (const end of ends) end();
  };
  return { founder, reunite, voters };
}

/**
 * Gives a bootstrapping peer time for its mistake, while `node` has the only mesh. Then all faults
 * end.
 */
async function outlast(run: DeployedRun, node: SimNode, seconds: number): Promise<void> {
  await run.pass(seconds);
  confirm(run, () => hasQuorum(node));
  run.sim.heal();
}

/** A young voter shares its vote with younger peers. It has no quorum when it is first asked. */
async function formerVoterIsListed(run: DeployedRun): Promise<void> {
  const { deployment } = run;
  const founder = run.add(2, { boot: 4_000, lag: 0 });
  founder.clock.jump(-60_000);
  const first = start(run, 3, 5_000);
  const listedAt = run.sim.now + lateMs;
  const reach = cut(run, founder, [first]);
  await handOver(run, run.pick('voter'), first);
  await run.pass(0.1);
  deployment.freezeAnswers({ zone: 'zone-2', for: listedAt - run.sim.now });
  deployment.isolate('zone-1', { from: 'zone-2' });
  await run.sim.sleep(listedAt - 12_000 - run.sim.now);
  // The mesh grows only if the younger peers find themselves listed. No other zone lists them yet.
  for (const zone of ['zone-2', 'zone-3']) deployment.freezeAnswers({ zone, for: lateMs });
  const heirs = [start(run, 1), start(run, 1)] as const;
  await run.until(() => heirs.every(votes), 15);
  cut(run, first, heirs);
  await run.until(() => waitOf(first) !== undefined, 2);
  confirmDelay(run, founder);
  reach();
  await outlast(run, heirs[0], 30);
}

/**
 * The voters meet, pass their votes on, and exit. The bootstrapping peer sees only that they
 * refuse.
 */
async function voterEndsBetweenQuestions(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const { founder, reunite, voters } = await divideVoters(run, 16);
  deployment.isolate('zone-4', { from: 'zone-5' });
  reunite();
  await sim.until(() => voters.some(hasQuorum));
  const reach = cut(run, founder, voters);
  const next = start(run, 5, lateMs);
  await run.until(() => [next, ...voters].every(hasQuorum), 5);
  await Promise.all(voters.map((voter) => voter.stop()));
  confirmDelay(run, founder);
  reach();
  // Three refusing addresses in the list would block the bootstrapping peer anyway (rule 13.8).
  for (const { id } of voters) deployment.unlist(id);
  await run.pass(10);
  for (const { id } of voters) deployment.kill(id);
  await outlast(run, next, 25);
}

/** A voter is silent for longer than the wait. It then passes its vote on, and leaves the list. */
async function voteMovesWhileSilent(run: DeployedRun): Promise<void> {
  run.deployment.isolate('zone-2');
  const founder = start(run, 2);
  await run.pass(35, 40);
  confirm(run, () => waitOf(founder) === 'silent-address');
  await outlast(run, await hideVoter(run), 30);
}

/**
 * A voter is listed, passes its vote on, and leaves the list, while the bootstrapping peer gets no
 * list.
 */
async function voteMovesWhileBlind(run: DeployedRun): Promise<void> {
  const first = await hideVoter(run);
  const founder = start(run, 2);
  await run.pass(15);
  confirmDelay(run, founder);
  if (run.sim.random.chance(0.5)) founder.pause(30_000);
  else run.deployment.failAnswers({ zone: 'zone-2', for: 30_000 });
  await run.pass(25);
  await outlast(run, await hideVoter(run, first), 30);
}

/** A follower's address is clear. That peer then joins a hidden mesh, and gets its vote. */
async function memberReturns(run: DeployedRun): Promise<void> {
  const voter = await hideVoter(run);
  const founder = startFirstInLine(run, 2);
  const follower = start(run, 3);
  const reach = cut(run, follower, [voter]);
  await run.pass(6);
  confirmDelay(run, follower);
  cut(run, follower, [founder]);
  reach();
  await run.pass(35);
  await outlast(run, await handOver(run, voter, follower), 60);
}

/**
 * The voters have answered without a quorum. They meet again, out of the bootstrapping peer's
 * reach.
 */
async function votersMeetAgain(run: DeployedRun): Promise<void> {
  const { founder, reunite, voters } = await divideVoters(run, 15);
  cut(run, founder, voters);
  reunite();
  await outlast(run, run.sim.random.pick(voters), 40);
}

/** The same, so late that no question of the bootstrapping peer times out before it opens. */
async function votersMeetLate(run: DeployedRun): Promise<void> {
  const { founder, reunite, voters } = await divideVoters(run, 25);
  await run.until(() => waitOf(founder) === 'old-locks', 10);
  await run.pass(7, 9);
  cut(run, founder, voters);
  reunite();
  await outlast(run, founder, 20);
}

/**
 * Two bootstrapping peers meet and part. The first in line is unlisted, so the other does not
 * follow.
 */
async function foundersPart(run: DeployedRun): Promise<void> {
  const early = start(run, 1);
  await run.pass(15);
  const late = startFirstInLine(run, 2, lateMs);
  await run.pass(3, 10);
  confirmDelay(run, early);
  cut(run, early, [late]);
  await outlast(run, early, 50);
}

/** A bootstrapping peer follows a peer that its own list lacks. They part before it is listed. */
async function foundersPartUnseen(run: DeployedRun): Promise<void> {
  const early = start(run, 1);
  await run.pass(18);
  run.deployment.freezeAnswers({ zone: 'zone-1', for: lateMs });
  const late = startFirstInLine(run, 2);
  const reach = cut(run, early, [late]);
  await run.pass(0.5);
  // After a failed look-up, a peer shares no list, and leads for 2 s more.
  run.deployment.failAnswers({ zone: 'zone-2', for: 2_400 });
  await run.pass(0.8);
  reach();
  await run.pass(1.5);
  cut(run, early, [late]);
  await outlast(run, late, 45);
}

/**
 * The vote moves between a bootstrapping peer's look-up and its question. Then look-ups fail or
 * stall.
 */
async function quickHandOver(run: DeployedRun, isSlow = false) {
  const voter = run.pick('voter');
  const founder = start(run, 2);
  const reach = cut(run, founder, [voter]);
  await run.until(() => founder.isUp && founder.peer.status().discovery?.list.length === 2, 2);
  if (isSlow) void run.pass(2.8).then(run.platformEffects.stallLookUps(founder));
  else run.deployment.failAnswers({ zone: 'zone-2', for: 2_800 });
  const next = start(run, 1);
  cut(run, founder, [next]);
  await handOver(run, voter, next);
  reach();
  return { founder, next };
}

/**
 * The vote then moves on to a peer that has just followed the bootstrapping peer, and is now busy.
 */
async function followerGetsVote(run: DeployedRun): Promise<void> {
  const { founder, next } = await quickHandOver(run, run.sim.random.chance(0.5));
  const follower = start(run, 1);
  const reach = cut(run, follower, [next]);
  await run.pass(0.5);
  await run.until(() => meshOf(follower) === meshOf(founder), 1);
  confirm(run, () => !hasQuorum(founder));
  if (run.sim.random.chance(0.5)) cut(run, follower, [founder]);
  else run.sim.link(follower.id, founder.id).hold();
  reach();
  await outlast(run, await handOver(run, next, follower), 6);
}

/** A peer has never reported a mesh. After the last list, it passes a vote on, and ends. */
async function followerPassesVote(run: DeployedRun): Promise<void> {
  const { sim, platformEffects } = run;
  const voter = run.pick('voter');
  const founder = startFirstInLine(run, 2);
  const follower = start(run, 1);
  const reachVoter = cut(run, voter, [founder, follower]);
  await run.pass(0.5);
  const readList = platformEffects.stallLookUps(founder);
  const next = start(run, 1);
  cut(run, next, [founder]);
  const reachNext = cut(run, next, [follower]);
  await handOver(run, voter, next);
  reachVoter();
  await run.at(() => meshOf(follower) !== null, 1);
  // Its answer to the announcement still arrives.
  await sim.sleep(1.5);
  const link = sim.link(follower.id, founder.id);
  link.hold();
  reachNext();
  await handOver(run, next, follower);
  readList();
  await run.pass(0.05);
  void run.pass(2).then(platformEffects.stallLookUps(founder));
  const last = start(run, 1);
  cut(run, last, [founder]);
  await handOver(run, follower, last);
  link.break();
  link.release();
  await outlast(run, last, 3);
}

/** Two instances must found within so many seconds, while others come and go without end. */
function foundBeside(seconds: number, comeAndGo: (run: DeployedRun) => Promise<void>) {
  return async (run: DeployedRun): Promise<void> => {
    const steady = [start(run, 1), start(run, 2)];
    const founded = run.until(() => steady.every(hasQuorum), seconds);
    await run.pass(2, 5);
    while (!steady.every(hasQuorum)) await comeAndGo(run);
    await founded;
  };
}

async function followAndVanish(run: DeployedRun): Promise<void> {
  const { id } = start(run, 3);
  await run.pass(12);
  run.deployment.kill(id, { lag: 2_000 });
}

async function followAndRefuse(run: DeployedRun): Promise<void> {
  const node = start(run, 3);
  await run.pass(4);
  node.crash();
  void run.pass(20).then(() => run.deployment.kill(node.id));
}

/** The only voter closes now. Its mesh must go on at `next`. */
async function closeFor(run: DeployedRun, next: SimNode): Promise<void> {
  const voter = run.pick('voter');
  const mesh = meshOf(voter);
  await voter.stop();
  run.deployment.kill(voter.id);
  await run.until(() => votes(next) && meshOf(next) === mesh, 2);
}

async function closeAtStart(run: DeployedRun): Promise<void> {
  const next = start(run, 2);
  await run.sim.until(() => next.isUp);
  confirm(run, () => !hasQuorum(next));
  await closeFor(run, next);
}

/** The pause outlasts the first test of the successor's address. */
function closeWhileBusy(run: DeployedRun): Promise<void> {
  const next = run.pick('member');
  next.pause(run.ms(5.5, 7));
  return closeFor(run, next);
}

/** All instances close. A member works on for longer than the voters wait, and a lease more. */
async function oneDrains(run: DeployedRun): Promise<void> {
  const { instances } = run.deployment;
  const worker = run.pick('member');
  const lock = await worker.peer.acquire('work');
  const stops = instances.map((node) => node.stop({ drain: node === worker ? 40_000 : 0 }));
  await run.pass(30);
  run.check('orderly', lock.held, `${worker.id} loses its lock while it drains`);
  await lock.release();
  await Promise.all(stops);
  await Promise.all(instances.map((node) => node.restart()));
}

/** One instance grows to three. The first is killed as soon as all are ready. */
async function killWhenReady(run: DeployedRun): Promise<void> {
  const first = run.pick('voter');
  const added = [start(run, 2), start(run, 3)];
  const mesh = meshOf(first);
  await run.until(() => added.every(isReady), 25);
  run.deployment.kill(first.id);
  await run.pass(1);
  await run.until(() => added.every((node) => hasQuorum(node) && meshOf(node) === mesh), 1);
}

const plots = {
  'former-voter-is-listed': { ...exact, warm: [1], play: formerVoterIsListed },
  'voter-ends-between-questions': { ...exact, warm: 3, play: voterEndsBetweenQuestions },
  'vote-to-unlisted-while-silent': { ...exact, warm: [1], play: voteMovesWhileSilent },
  'vote-to-unlisted-while-blind': { ...exact, warm: [1], play: voteMovesWhileBlind },
  'member-returns': { ...exact, warm: [1], play: memberReturns },
  'voters-meet-again': { ...exact, warm: 3, play: votersMeetAgain },
  'voters-meet-late': { ...exact, warm: 3, play: votersMeetLate },
  'founders-part-unlisted': { ...exact, play: foundersPart },
  'founders-part-unseen': { ...exact, play: foundersPartUnseen },
  'two-start-apart': {
    discovery: { cache: 28_000, cachePerZone: true },
    holdsNothing: true,
    isBrief: true,
    async play(run) {
      run.deployment.isolate('zone-1');
      const one = start(run, 1);
      await run.pass(0, 5);
      const other = start(run, 2);
      await run.pass(60);
      confirm(run, () => [one, other].every((node) => waitOf(node) === 'silent-address'));
      run.sim.heal();
    },
  },
  'folder-quick-hand-over': {
    ...folder,
    play: async (run) => outlast(run, (await quickHandOver(run)).next, 4),
  },
  'folder-follower-passes-vote': { ...folder, network: 1, play: followerPassesVote },
  'folder-follower-gets-vote': { ...folder, play: followerGetsVote },
  'followers-vanish': { ...exact, play: foundBeside(45, followAndVanish) },
  'followers-refuse': { ...exact, play: foundBeside(45, followAndRefuse) },
  'close-at-start': { ...exact, warm: 1, play: closeAtStart },
  'close-busy-successor': { ...exact, warm: 2, play: closeWhileBusy },
  'member-drains-alone': { ...exact, warm: 4, play: oneDrains },
  'three-ready-then-kill': { ...exact, warm: 1, play: killWhenReady },
} satisfies Record<string, Plot>;

export const storiesOfFounding: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'former-voter-is-listed': [
    ['unlisted peer gains a vote', 'cut-off voter loses its quorum', 'survivor answers a query'],
  ],
  'voter-ends-between-questions': [
    [
      'survivor answers a query',
      'voter regains its quorum',
      'unlisted peer gains a vote',
      'dead peer refuses a query',
    ],
  ],
  'vote-to-unlisted-while-silent': [
    ['newcomer waits (silent-address)', 'unlisted peer gains a vote'],
  ],
  'vote-to-unlisted-while-blind': [
    ['newcomer gets no list', 'unlisted peer gains a vote'],
    ['newcomer pauses', 'unlisted peer gains a vote'],
  ],
  'member-returns': [
    ['newcomer answers a query', 'cut-off newcomer joins', 'cut-off peer gains a vote'],
  ],
  'voters-meet-again': [
    ['survivor answers a query', 'voter regains its quorum', 'cut-off voter ignores a query'],
  ],
  'voters-meet-late': [
    ['newcomer announces', 'voter resigns (bootstrap)', 'cut-off newcomer bootstraps'],
  ],
  'founders-part-unlisted': [
    ['unlisted newcomer answers a query', 'cut-off newcomer ignores a query'],
  ],
  'founders-part-unseen': [['newcomer gets no list', 'cut-off newcomer runs during a bootstrap']],
  'two-start-apart': [
    ['cut-off newcomer ignores a query', 'cut-off newcomer waits (silent-address)'],
  ],
  'folder-quick-hand-over': [
    ['cut-off member gains a vote', 'dead peer refuses a query', 'newcomer gets no list'],
  ],
  'folder-follower-passes-vote': [
    [
      'newcomer follows',
      'peer gains a vote',
      'closing voter loses its vote',
      'dead peer refuses a query',
    ],
  ],
  'folder-follower-gets-vote': [
    ['newcomer follows', 'cut-off peer joins', 'cut-off peer gains a vote'],
  ],
  'followers-vanish': [
    ['newcomer crashes', 'dead newcomer ignores a query', 'newcomer bootstraps'],
  ],
  'followers-refuse': [
    ['newcomer crashes', 'dead newcomer refuses a query', 'newcomer bootstraps'],
  ],
  'close-at-start': [['only voter closes', 'newcomer joins', 'closing voter loses its vote']],
  'close-busy-successor': [['member pauses', 'member resumes', 'closing voter loses its vote']],
  'member-drains-alone': [
    ['closing holder gains a vote', 'closing holder gets a list', 'closing voter exits'],
  ],
  'three-ready-then-kill': [['member gains a vote', 'member gains a vote', 'voter crashes']],
});
