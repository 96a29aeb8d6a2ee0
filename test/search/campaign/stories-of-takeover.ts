/** Stories of killed processes in single-host mode (rules 13.16, 13.17). Times are in seconds. */

import { type Lock, LockmeshError, type Peer } from '../../../src/peer/index.ts';
import type { SimNode, SimProcess } from '../../../src/sim/index.ts';
import { runStateOf } from '../../support/sim-internals.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { cut } from './stories-of-bootstrap.ts';
import { type Goals, withGoals } from './story-goals.ts';

export type Held = Omit<Lock, 'downgrade'>;

const folder = { discovery: { source: 'folder' }, isBrief: true } as const;
export const quiet: Omit<Plot, 'play'> = { ...folder, holdsNothing: true };
const stealing = { peer: { allowSteal: true } } as const;

export function othersThan({ deployment, sim }: DeployedRun, node: SimNode): readonly SimNode[] {
  return sim.random.shuffled(deployment.instances).filter((other) => other !== node);
}

export function kill({ deployment, sim }: DeployedRun, { id }: SimNode): void {
  deployment.kill(id, { network: sim.random.pick(['reset', 'reset, tail lost'] as const) });
}

/** Like `process.exit()`, which also saves the exact list of locks in use (rule 13.25). */
export function exit(run: DeployedRun, node: SimNode): void {
  void runStateOf(run.sim).world.hosts.get(node.id)?.process.inUse?.close();
  kill(run, node);
}

export function take({ peer }: SimNode, name = 'y'): Promise<void> {
  return peer.locks.request(name, () => {});
}

/** How long a lock that was in use waits after its holder has vanished (rule 13.25). */
export function waitMsOf({ platformEffects }: DeployedRun): number {
  return Math.min(platformEffects.leaseMs, 10_000);
}

/** The holder of `y` has just vanished. A free lock takes a second, and `y` the wait on top. */
export async function takeOver(
  run: DeployedRun,
  node: SimNode,
  y: Promise<unknown>,
): Promise<void> {
  await Promise.all([run.within(1, take(node, 'z')), run.within(waitMsOf(run) / 1_000 + 1, y)]);
}

async function join(run: DeployedRun): Promise<SimNode> {
  const node = run.deployment.add({ boot: 250 });
  await run.at(() => isReady(node), 2);
  return node;
}

/** Only the holder's own lock waits, and no other process loses a lock. */
function killHolder(role: 'voter' | 'member', warm: number): Plot {
  const play = async (run: DeployedRun): Promise<void> => {
    const holder = run.pick(role);
    const others = othersThan(run, holder);
    for (const { id, peer } of others)
      peer.on('lost', ({ name }) => run.check('kept', false, `${id} loses ${name}`));
    await holder.peer.acquire('y');
    const ask = (): Promise<unknown> => Promise.all(others.map((node) => take(node)));
    const early = run.sim.random.chance(0.5) ? ask() : null;
    await run.pass(0, run.sim.random.pick([0, 0.01, 5]));
    kill(run, holder);
    // Simulated wall clocks differ a little, and the new process must not seem the oldest.
    if (run.sim.random.chance(0.5)) run.deployment.add({ boot: run.ms(0.1, 0.6) });
    await takeOver(run, run.sim.random.pick(others), early ?? ask());
    await run.pass(1);
  };
  return { ...folder, warm, play };
}

/** The links of a holder end, but its process only pauses. */
async function pauseHolder(run: DeployedRun): Promise<void> {
  await run.warm(run.sim.random.pick([2, 4]));
  const holder = run.pick('member');
  const lock = await holder.peer.acquire('y');
  const next = take(run.pick('voter'));
  holder.pause(3_000);
  const reach = cut(run, holder, othersThan(run, holder));
  await run.pass(3);
  reach();
  await run.pass(10);
  await release(run, [lock]);
  await next;
}

export async function release(run: DeployedRun, locks: readonly Held[]): Promise<void> {
  for (const lock of locks) {
    run.check('kept', lock.held, `${lock.name} is lost: ${lock.signal.reason}`);
    await lock.release();
  }
}

/** Takes a lock of each kind. Two of them have a round that an earlier claim has used. */
export async function takeEachKind(peer: Peer, prefix = ''): Promise<readonly Held[]> {
  const outer = await peer.acquire(`${prefix}outer`);
  const downgraded = await peer.acquire(`${prefix}downgraded`);
  await downgraded.downgrade();
  for (const name of [`${prefix}cached`, `${prefix}cached`, `${prefix}idle`])
    await (await peer.acquire(name, { linger: 5_000 })).release();
  for (let count = 0; count < 5; count += 1) void peer.locks.request(`${prefix}batched`, () => {});
  return Promise.all([
    outer,
    downgraded,
    peer.acquire(`${prefix}batched`),
    peer.acquire(`${prefix}cached`, { linger: 5_000 }),
    peer.acquire(`${prefix}inner`, { holding: [outer] }),
    peer.acquire(`${prefix}shared`, { mode: 'shared' }),
    peer.acquire(`${prefix}shared`, { mode: 'shared' }),
    peer.acquire([`${prefix}one`, { name: `${prefix}two`, mode: 'shared' }]),
    peer.acquireAny([`${prefix}either`, `${prefix}or`]),
  ]);
}

/** The voter of two is killed. A later process must see the survivor's locks as they were. */
async function keepEachKind(run: DeployedRun): Promise<void> {
  const [voter, survivor] = [run.pick('voter'), run.pick('member')];
  const { peer } = survivor;
  const expect = (condition: () => boolean) => run.check('kept', condition(), `Not ${condition}`);
  const locks = await takeEachKind(peer);
  const permit = await peer.semaphore('pool', 1).acquire();
  const bounded = await peer.acquire('bounded', { maxHold: 8_000 });
  const boundAt = run.sim.now + 8_000;
  const signals = locks.filter(() => run.sim.random.chance(0.7)).map((it) => it.contended);
  const own = take(survivor, 'outer');
  await run.pass(0, 3);
  kill(run, voter);
  await run.within(1, take(survivor));
  expect(() => bounded.held);
  const next = await join(run);
  await run.within(1, take(next, 'idle'));
  for (const name of ['shared', 'downgraded', 'two'])
    await run.within(
      1,
      next.peer.locks.request(name, { mode: 'shared' }, () => {}),
    );
  const spare = await next.peer.semaphore('pool', 1).tryAcquire();
  expect(() => spare === null);
  const waiters = locks.flatMap(({ names }) => names).map((name) => take(next, name));
  await run.within((boundAt - run.sim.now) / 1_000 + 0.5, take(next, 'bounded'));
  expect(() => signals.every(({ aborted }) => aborted));
  if (run.sim.random.chance(0.5)) await join(run);
  await run.pass(11);
  const stolen = run.story.peer?.allowSteal ? locks.slice(0, 1) : [];
  for (const { name } of stolen)
    await run.within(
      1,
      next.peer.locks.request(name, { steal: true }, () => {}),
    );
  await release(run, [...locks.slice(stolen.length), permit]);
  await run.within(1, Promise.all([own, ...waiters]));
}

/** The leader's work goes on, and no observer sees another term. */
async function keepLeadership(run: DeployedRun): Promise<void> {
  const [voter, survivor] = [run.pick('voter'), run.pick('member')];
  const election = survivor.peer.elect('boss', { value: 'survivor' });
  await election.run(async ({ signal, token }) => {
    await run.pass(0.1, 3);
    election.on('change', (leader) => {
      run.check('kept', signal.aborted || !election.isLeader, `The leader sees ${leader?.peer}`);
    });
    kill(run, voter);
    await run.pass(0, 1);
    await using observer = (await join(run)).peer.elect('boss');
    await run.pass(11);
    const isSeen = [election, observer].every(({ current }) => {
      return current?.token === token && current.value === 'survivor';
    });
    run.check('kept', isSeen && election.isLeader && !signal.aborted, 'The term has ended');
  });
  await election.close();
}

/** The voter is killed while a job reads its record, works, or writes its record. */
async function keepJobs(run: DeployedRun): Promise<void> {
  const [voter, survivor, { sim }] = [run.pick('voter'), run.pick('member'), run];
  const started: string[] = [];
  const work = async (lock: Lock): Promise<string> => {
    started.push(lock.name);
    await sim.sleep(sim.random.pick([0, 0, 100, 2_000]));
    run.check('kept', lock.held, `A job loses ${lock.name}`);
    return 'done';
  };
  const call = ({ peer }: SimNode) => {
    const fire = peer.singleton('report', work, { per: 'id', remember: 60_000 });
    return Promise.all([fire('today'), peer.runOnce('migration', work, { keep: 60_000 })]);
  };
  const first = call(survivor);
  // A message takes 1 ms in this story, so both calls have their locks by then.
  await sim.sleep(sim.random.between(3, 12));
  kill(run, voter);
  const results = [await run.within(3, first), await call(await join(run))].join();
  const isOnce = started.length === 2 && results === 'done,done,,done';
  run.check('jobs', isOnce, `${started} ran, with the results ${results}`);
}

/** A reader writes an old result back (rule 14.2). After the carry, it writes its own result. */
async function writeTwice(run: DeployedRun): Promise<void> {
  const survivor = run.pick('voter');
  const others = othersThan(run, survivor);
  const writer = run.sim.random.pick(others);
  await writer.peer.runOnce('rates', () => void cut(run, writer, [survivor]), { keep: 60_000 });
  await run.pass(3);
  const work = async (): Promise<string> => {
    run.sim.heal();
    for (const node of others) kill(run, node);
    await run.pass(0, 2);
    return 'new';
  };
  await survivor.peer.runOnce('rates', work, { keep: 2_000 });
  const result = await survivor.peer.runOnce('rates', () => 'third', { keep: 2_000 });
  run.check('jobs', result === 'new', `The next call gets ${result}`);
}

/** The vote moves, and the new voter is killed at once. */
async function killNewVoter(run: DeployedRun): Promise<void> {
  await run.deployment.remove(run.pick('voter').id);
  const [voter, survivor] = [run.pick('voter'), run.pick('member')];
  await voter.peer.acquire('y');
  await run.pass(0, 0.2);
  kill(run, voter);
  await takeOver(run, survivor, take(survivor));
}

/** Most voters are killed. Each survivor waits for the lock of the other, until its release. */
async function killQuorum(run: DeployedRun): Promise<void> {
  const killed = run.sim.random.shuffled(run.deployment.voters).slice(1);
  const survivors = run.deployment.instances.filter((node) => !killed.includes(node));
  const locks = await Promise.all(survivors.map(({ id, peer }) => peer.acquire(id)));
  for (const node of killed) kill(run, node);
  const waiters = survivors.flatMap((node) => locks.map(({ name }) => take(node, name)));
  await run.pass(1, 7);
  for (const lock of locks.toReversed()) {
    await release(run, [lock]);
    await run.pass(0, 1);
  }
  await run.within(1, Promise.all(waiters));
}

/** One random call, on a few names that all processes use. */
async function callAtRandom(run: DeployedRun, { peer, sleep }: SimProcess): Promise<unknown> {
  const { random } = run.sim;
  const work = (): Promise<void> => sleep(random.pick([0, 5, 300, 1_000, 4_000]));
  if (random.chance(0.15)) return peer.runOnce('once', work, { keep: 500 });
  if (random.chance(0.15)) return peer.semaphore('pool', 2).request(work);
  const names = random.shuffled(['p', 'q', 'r', 's']).slice(0, random.pick([1, 1, 2]));
  const kinds = [{}, { mode: 'shared' }, { linger: 2_000 }, { maxHold: 800 }] as const;
  const steal = run.story.peer?.allowSteal === true && random.chance(0.2);
  await using lock = await peer.acquire(names, steal ? { steal } : random.pick(kinds));
  if (random.chance(0.3) && lock.contended.aborted) return;
  await work();
  if (random.chance(0.3)) await lock.downgrade().then(work);
  if (random.chance(0.7)) return;
  await using _inner = await peer.acquire(random.pick(['t', 'u']), { holding: [lock] });
  return await work();
}

/** Kills and pauses come in quick succession, so they meet each step of a takeover or a carry. */
async function killAtRandom(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const { random } = sim;
  let isOver = false;
  const caller = async (process: SimProcess): Promise<void> => {
    while (!isOver && !process.signal.aborted) {
      await callAtRandom(run, process).catch((error: unknown) => {
        const isExpected = error instanceof LockmeshError && error.code !== 'ERR_INTERNAL';
        run.check('calls', isExpected, `A call on ${process.id} fails with ${error}`);
      });
      await process.sleep(1);
    }
  };
  for (let count = 0; count < 3; count += 1) deployment.run(caller);
  await run.warm(random.pick([2, 2, 2, 3, 4]));
  for (let step = 0; step < 25; step += 1) {
    await run.pass(0, random.pick([0.01, 0.4, 3, 6]));
    const { instances, voters } = deployment;
    const node = random.pick(voters.length > 0 && random.chance(0.6) ? voters : instances);
    if (random.chance(0.7)) run.crash(node, run.ms(0, 1));
    else node.pause(random.pick([100, 300, 2_000, run.ms(7, 11)]));
  }
  isOver = true;
  await run.pass(45);
}

const plots = {
  'takeover-voter-of-2': killHolder('voter', 2),
  'takeover-member-of-2': killHolder('member', 2),
  'takeover-voter-of-3': killHolder('voter', 3),
  'takeover-voter-of-4': killHolder('voter', 4),
  'takeover-member-of-4': killHolder('member', 4),
  'takeover-new-voter': { ...folder, warm: 3, play: killNewVoter },
  'takeover-spares-paused-holder': { ...quiet, play: pauseHolder },
  'takeover-keeps-each-kind': { ...quiet, warm: 2, play: keepEachKind },
  'takeover-keeps-each-kind-with-steal': { ...quiet, ...stealing, warm: 2, play: keepEachKind },
  'takeover-keeps-leadership': { ...quiet, warm: 2, play: keepLeadership },
  'takeover-keeps-jobs': { ...quiet, network: 1, warm: 2, play: keepJobs },
  'takeover-between-two-writes': { ...quiet, warm: 3, play: writeTwice },
  'takeover-awaits-other-holder': { ...folder, warm: 4, play: killQuorum },
  'takeover-chaos': { ...folder, play: killAtRandom },
  'takeover-chaos-with-steal': { ...folder, ...stealing, play: killAtRandom },
} satisfies Record<string, Plot>;

const takeoverChaos: Goals = [
  ['holder carries a lock', 'peer takes over a lock'],
  ['survivor crashes'],
  ['survivor pauses'],
];

function takeoverFrom(holder: 'voter' | 'member' | 'only member'): Goals {
  return [[`${holder} crashes`, 'voter adopts a lock', 'peer takes over a lock']];
}

export const storiesOfTakeover: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'takeover-voter-of-2': [['only voter crashes', 'survivor bootstraps', 'peer takes over a lock']],
  'takeover-member-of-2': takeoverFrom('only member'),
  'takeover-voter-of-3': takeoverFrom('voter'),
  'takeover-voter-of-4': takeoverFrom('voter'),
  'takeover-member-of-4': takeoverFrom('member'),
  'takeover-new-voter': [
    ['closing voter loses its vote', 'only voter crashes', 'peer takes over a lock'],
  ],
  'takeover-spares-paused-holder': [['holder pauses', 'voter loses a link', 'holder resumes']],
  'takeover-keeps-each-kind': [
    ['only voter crashes', 'holder carries a shared lock', 'newcomer joins'],
  ],
  'takeover-keeps-each-kind-with-steal': [['holder carries a shared lock', 'peer steals a lock']],
  'takeover-keeps-leadership': [['only voter crashes', 'leader bootstraps', 'newcomer joins']],
  'takeover-keeps-jobs': [['only voter crashes', 'holder carries a lock', 'peer writes a record']],
  'takeover-between-two-writes': [
    ['cut-off voter writes a record', 'holder bootstraps', 'lone voter writes a record'],
  ],
  'takeover-awaits-other-holder': [
    ['voter crashes', 'voter crashes', 'holder follows', 'holder bootstraps'],
  ],
  'takeover-chaos': takeoverChaos,
  'takeover-chaos-with-steal': [...takeoverChaos, ['peer steals a lock']],
});
