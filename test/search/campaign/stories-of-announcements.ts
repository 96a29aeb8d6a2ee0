/**
 * Stories about the announcement of a bootstrap in single-host mode. A held link models a process
 * that is slow to read. Times are in seconds.
 */

import assert from 'node:assert/strict';
import type { SimNode } from '../../../src/sim/index.ts';
import type { DeployedRun, DeployedStory, Plot } from './deployed-run.ts';
import { Holders } from './holders.ts';
import {
  confirm,
  cut,
  hasQuorum,
  meshOf,
  startFirstInLine,
  waitOf,
} from './stories-of-bootstrap.ts';
import { close } from './stories-of-ordinary-days.ts';
import { kill, othersThan, quiet } from './stories-of-takeover.ts';
import { withGoals } from './story-goals.ts';

/** Delays what a node sends to others. @returns what ends that */
function delay({ sim }: DeployedRun, from: SimNode, others: readonly SimNode[]): () => void {
  const links = others.map(({ id }) => sim.link(from.id, id));
  for (const link of links) link.hold();
  return () => {
    for (const link of links) link.release();
  };
}

/** Separates each of these nodes from the others. @returns what ends that */
function divide(run: DeployedRun, nodes: readonly SimNode[]): () => void {
  const ends = nodes.map((node, at) => cut(run, node, nodes.slice(at + 1)));
  return () => {
    for (const end of ends) end();
  };
}

async function beforeAnnouncement(run: DeployedRun, founder: SimNode): Promise<void> {
  await run.at(() => founder.isUp && waitOf(founder) === 'discovery-delay', 4);
  await run.pass(0.245);
}

/** Most voters of so many holders are killed. */
async function loseQuorum(run: DeployedRun, count: number) {
  const holders = await Holders.start(run, count);
  holders.killQuorum();
  const founder = startFirstInLine(run, 1);
  return { founder, holders };
}

/**
 * A member answers the bootstrapping peer, and then reads an old report. Two voters have not left
 * yet.
 */
async function readReportLate(run: DeployedRun): Promise<void> {
  const { voters } = run.deployment;
  const member = run.pick('member');
  const reporter = run.pick('voter');
  const slow = voters.filter((voter) => voter !== reporter);
  const reachVoters = cut(run, member, slow);
  await run.pass(1.5);
  const readReport = delay(run, reporter, [member]);
  await run.pass(0.3);
  divide(run, voters);
  const founder = startFirstInLine(run, 1);
  await beforeAnnouncement(run, founder);
  const readAnnouncement = delay(run, founder, slow);
  await run.pass(0.01, 0.25);
  delay(run, member, [founder]);
  delay(run, founder, [member]);
  reachVoters();
  readReport();
  const calls = [member, founder].map(({ peer }) =>
    peer.acquire('y').then(async (lock) => {
      await run.pass(2);
      await lock.release();
    }),
  );
  await run.pass(0.05, 0.3);
  readAnnouncement();
  await run.pass(1);
  run.sim.heal();
  await run.within(25, Promise.all(calls));
}

/** A holder answers each question, but the frames of its links are lost. */
async function answerWithoutLink(run: DeployedRun): Promise<void> {
  const { sim } = run;
  const holders = await Holders.start(run, 4);
  holders.killQuorum();
  const holder = sim.random.pick(run.deployment.instances);
  if (sim.random.chance(0.5)) startFirstInLine(run, 1);
  for (const { id } of othersThan(run, holder)) sim.link(holder.id, id).drop();
  const isLong = sim.random.chance(0.4);
  await (isLong ? run.pass(12) : run.pass(1, 3));
  sim.heal();
  await holders.judge({ mayLose: isLong, seconds: 6 });
}

/** The oldest peer lists itself late, so the next in line does not follow it. Both announce. */
async function announceTwice(run: DeployedRun): Promise<void> {
  const { random } = run.sim;
  const { founder, holders } = await loseQuorum(run, 4);
  await run.pass(0, 0.02);
  const rival = startFirstInLine(run, 1);
  rival.clock.jump(-1_000);
  run.platformEffects.unlisted.add(rival.id);
  await run.pass(0.24);
  run.platformEffects.unlisted.clear();
  const unreached = random.chance(0.5) ? [founder] : othersThan(run, rival);
  const ends = [delay(run, founder, [rival]), delay(run, rival, unreached)];
  await run.pass(0.2, 0.5);
  confirm(run, () => new Set([null, meshOf(founder), meshOf(rival)]).size === 3);
  for (const end of random.shuffled(ends)) {
    end();
    await run.pass(0, random.pick([0, 0.3]));
  }
  await holders.judge();
}

/**
 * A holder reads an announcement late. Its bootstrapping peer may have exited, or have announced
 * again.
 */
async function readAnnouncementLate(run: DeployedRun): Promise<void> {
  const { random } = run.sim;
  const { founder, holders } = await loseQuorum(run, 5);
  const holder = random.pick(othersThan(run, founder));
  await beforeAnnouncement(run, founder);
  const read = delay(run, founder, [holder]);
  await run.pass(0.01, 0.2);
  const ended = random.pick(othersThan(run, holder));
  if (random.chance(0.8)) run.deployment.kill(ended.id, { network: 'reset' });
  await run.pass(0.2, random.pick([0.5, 2]));
  read();
  await holders.judge({ seconds: 6 });
}

/** The voters find each other again, when only some peers have read the announcement. */
async function regainQuorum(run: DeployedRun): Promise<void> {
  const { random } = run.sim;
  const holders = await Holders.start(run, random.pick([3, 4]));
  const { instances, voters } = run.deployment;
  const reunite = divide(run, instances);
  await run.at(() => instances.every((node) => waitOf(node) !== undefined), 1.5);
  const founder = startFirstInLine(run, 1);
  await beforeAnnouncement(run, founder);
  const read = delay(run, founder, random.shuffled(voters).slice(random.pick([0, 1, 1, 2])));
  await run.pass(0, 0.15);
  reunite();
  await run.pass(0, random.pick([0.01, 1.5]));
  read();
  if (random.chance(0.3)) kill(run, founder);
  await holders.judge({ mayLose: true, seconds: 12 });
}

/**
 * The bootstrapping peer has a different lease than the old mesh. A holder may pause as soon as it
 * has linked.
 */
async function foundWithOtherLease(run: DeployedRun): Promise<void> {
  const { random } = run.sim;
  const holders = await Holders.start(run, random.pick([2, 4]));
  holders.killQuorum();
  const holder = random.pick(run.deployment.instances);
  const lease = random.pick([2_000, 2_000, 15_000]);
  const maxClockDrift = random.pick([0.01, 0.2]);
  const founder = run.deployment.add({ boot: 100, peer: { lease, maxClockDrift } });
  founder.clock.jump(-run.sim.now - 1_000);
  const opens = (): boolean => founder.isUp && hasQuorum(founder);
  await run.at(opens, 1);
  holders.want(founder, holder);
  if (random.chance(0.6)) await holders.suffer(holder, 'long pause');
  await holders.judge();
}

/**
 * A holder reads its deadline, and pauses after a bootstrapping peer with a short lease has opened.
 */
async function trustDeadline(run: DeployedRun): Promise<void> {
  const holders = await Holders.start(run, 4);
  const holder = run.pick('member');
  const lock = await holder.peer.acquire('x');
  const leftMs = await holder.run(() => lock.deadline - Date.now());
  const deadline = run.sim.now + leftMs;
  for (const voter of run.deployment.voters) kill(run, voter);
  const founder = run.deployment.add({ boot: 100, peer: { lease: 2_000 } });
  founder.clock.jump(-run.sim.now - 1_000);
  await run.at(() => founder.isUp && hasQuorum(founder), 1);
  const granted = founder.peer.locks.request('x', () => run.sim.now);
  await run.pass(run.sim.random.pick([0, 1.5]));
  await holders.suffer(holder, run.sim.random.pick(['short pause', 'long pause']));
  await holders.judge();
  await run.pass(10);
  await lock.release();
  const earlyMs = deadline - (await granted);
  run.check('kept', earlyMs <= 0, `x is granted ${earlyMs} ms before its holder's deadline`);
}

/** The opening stalls, so a carried lock is renewed with the longer of two leases. */
async function trustRenewedDeadline(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const [holder, unlinked] = deployment.instances.filter((it) => !deployment.voters.includes(it));
  assert(holder !== undefined && unlinked !== undefined);
  const lock = await holder.peer.acquire('x');
  const readDeadline = async () => (await holder.run(() => lock.deadline - Date.now())) + sim.now;
  await unlinked.peer.acquire('y');
  for (const voter of deployment.voters) kill(run, voter);
  const founder = deployment.add({ boot: 100, peer: { lease: 2_000 } });
  founder.clock.jump(-sim.now - 1_000);
  sim.link(unlinked.id, founder.id).drop();
  await run.pass(8);
  const promised = await readDeadline();
  sim.heal();
  await run.at(() => hasQuorum(founder), 3);
  // With two peers left, the only voter chooses the lease.
  await close(run, unlinked);
  await run.pass(2, 5);
  const closerMs = promised - (await readDeadline());
  run.check('kept', closerMs <= 0, `The deadline of x has moved ${closerMs} ms closer`);
  await lock.release();
}

const plots = {
  'folder-late-report': { ...quiet, warm: 4, play: readReportLate },
  'folder-answer-without-link': { ...quiet, play: answerWithoutLink },
  'folder-rival-announcements': { ...quiet, play: announceTwice },
  'folder-late-announcement': { ...quiet, play: readAnnouncementLate },
  'folder-quorum-returns': { ...quiet, play: regainQuorum },
  'folder-deadline-holds': { ...quiet, share: 1 / 2, play: trustDeadline },
  'folder-renewed-deadline-holds': { ...quiet, warm: 5, share: 1 / 4, play: trustRenewedDeadline },
  'folder-unequal-leases': { ...quiet, play: foundWithOtherLease },
} satisfies Record<string, Plot>;

export const storiesOfAnnouncements: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'folder-late-report': [
    ['cut-off voter loses its quorum', 'newcomer announces', 'cut-off member follows'],
  ],
  'folder-answer-without-link': [['cut-off holder follows', 'cut-off follower answers a query']],
  'folder-rival-announcements': [['newcomer announces', 'newcomer announces', 'newcomer follows']],
  'folder-late-announcement': [
    ['newcomer announces', 'cut-off holder renews its locks', 'holder follows'],
    ['bootstrapper crashes', 'holder follows'],
  ],
  'folder-quorum-returns': [['newcomer announces', 'voter regains its quorum']],
  'folder-deadline-holds': [['holder follows', 'newcomer bootstraps', 'holder pauses']],
  'folder-renewed-deadline-holds': [
    ['cut-off holder follows', 'newcomer bootstraps', 'lease changes'],
  ],
  'folder-unequal-leases': [
    ['holder follows', 'newcomer bootstraps', 'holder pauses'],
    ['lease changes'],
  ],
});
