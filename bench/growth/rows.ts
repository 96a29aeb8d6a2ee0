/** The rows of the `growth` suite, which time the public calls, CLI commands and scrapes. */

import { once } from 'node:events';
import type { LeaderTerm, Lock, Peer } from 'lockmesh';
import { compatible } from '../../test/support/compatible-per.ts';
import { until } from '../../test/support/until.ts';
import { fixed } from '../text.ts';
import * as given from './fixtures.ts';
import { type Context, cli, type Mesh } from './fixtures.ts';

interface Load<Given> {
  /** The usual size, or `null` if the work has none. */
  readonly size: number | null;
  /** What the size counts. */
  readonly unit: string;
  /** How often to do work that is otherwise too short to measure. */
  readonly repeat?: number;
  readonly start: (context: Context) => Given | Promise<Given>;
}

interface Row extends Pick<Load<unknown>, 'size' | 'unit'> {
  prepare(context: Context): Promise<() => Promise<boolean>>;
}

/** Returns whether the work really happened. */
type Work<Args extends unknown[]> = (...args: Args) => boolean | Promise<boolean>;

function row<Given>({ repeat = 1, size, start, unit }: Load<Given>, work: Work<[Given]>): Row {
  const prepare = async (context: Context) => {
    const started = await start(context);
    return async () => {
      for (let left = repeat; left > 0; left -= 1) if (!(await work(started))) return false;
      return true;
    };
  };
  return { prepare, size, unit };
}

/** The first peer makes one call for each name, all at once. */
function calls(load: Load<Mesh>, call: Work<[peer: Peer, name: string]>): Row {
  return row(load, async ({ names, peer }) => {
    return (await Promise.all(names.map((name) => call(peer, name)))).every(Boolean);
  });
}

/** All three peers start each job. Each job must run exactly once. */
function runs(start: (peer: Peer, name: string, work: () => void) => unknown): Row {
  return row({ ...free, size: 200, unit: 'jobs' }, async ({ names, peers }) => {
    const ran: string[] = [];
    const calls = peers.flatMap((peer) => names.map((it) => start(peer, it, () => ran.push(it))));
    await Promise.all(calls);
    await until('all jobs have run', () => ran.length >= names.length, 300_000);
    return ran.length === names.length && new Set(ran).size === names.length;
  });
}

async function release(lock: Pick<Lock, 'held' | 'release'> | null): Promise<boolean> {
  const wasHeld = lock?.held === true;
  await lock?.release();
  return wasHeld;
}

const isHeld = (lock: Pick<Lock, 'held'>): boolean => lock.held;

const startedAt = new Date();
/** Was last due about 12 hours ago, so with `catchUp` it runs immediately, and only once. */
const daily = `0 ${(startedAt.getUTCHours() + 12) % 24} * * *`;

const free = { size: 1_000, unit: 'calls', start: given.mesh };
const held = { size: 500, unit: 'locks', start: given.held };
const jobs = { size: 100, unit: 'jobs', start: given.jobs };
const bare = { size: null, unit: '', start: (context: Context) => context };
const traced = { size: 100, unit: 'grants', start: given.traced };
const history = { size: 5_000, unit: 'grants', start: given.history };

function nineVoters(replicas: number): Load<Mesh> {
  return { ...free, start: (context) => given.nineVoters(context, replicas) };
}

/** The same load with one more fixture, for work that is repeated. */
function plus<Given>(
  load: Load<Mesh>,
  add: (mesh: Mesh) => Given | Promise<Given>,
  repeat: number,
): Load<Given> {
  return { ...load, repeat, start: async (context) => add(await load.start(context)) };
}

export const rows: Readonly<Record<string, Row>> = {
  createPeer: row({ ...bare, size: 3, unit: 'peers' }, async (context) => {
    const { peers } = await given.mesh(context, context.size);
    await Promise.all(peers.map((peer) => peer.ready()));
    return peers.every((peer) => peer.health().ready);
  }),
  close: row(held, async ({ locks, peer }) => {
    await peer.close({ drain: 0 });
    return !locks.some(isHeld);
  }),
  acquire: calls(free, (peer, name) => peer.acquire(name).then(release)),
  tryAcquire: calls(free, (peer, name) => peer.tryAcquire(name).then(release)),
  acquireAny: calls(free, (peer, name) => peer.acquireAny([name, `${name}b`]).then(release)),
  tryAcquireAny: calls(free, (peer, name) => peer.tryAcquireAny([name, `${name}b`]).then(release)),
  withLock: calls(free, (peer, name) => peer.withLock(name, isHeld)),
  'withLock-contended': calls(free, (peer) => peer.withLock('one', isHeld)),
  'withLock-across-peers': row(free, async ({ names, peers }) => {
    const turns = names.map((_, at) => peers[at % peers.length]?.withLock('one', isHeld));
    return (await Promise.all(turns)).every(Boolean);
  }),
  'withLock-9-voters': calls(nineVoters(9), (peer, name) => peer.withLock(name, isHeld)),
  'withLock-3-replicas': calls(nineVoters(3), (peer, name) => peer.withLock(name, isHeld)),
  'lock.downgrade': row(held, async ({ locks }) => {
    await Promise.all(locks.map((lock) => lock.downgrade()));
    return locks.every((lock) => lock.held && lock.mode === 'shared');
  }),
  'semaphore.acquire': calls(free, (peer) => peer.semaphore('one', 32).acquire().then(release)),
  'semaphore.request': calls(free, (peer) => peer.semaphore('one', 32).request(isHeld)),
  'semaphore.tryAcquire': calls({ ...free, size: 200 }, (peer, name) => {
    return peer.semaphore(name, 4).tryAcquire().then(release);
  }),
  'locks.request': calls(free, (peer, name) => peer.locks.request(name, isHeld)),
  'locks.query': row({ ...held, repeat: 100 }, async ({ peer, size }) => {
    return (await peer.locks.query()).held.length === size;
  }),
  query: row({ ...held, repeat: 5 }, async ({ peer, size }) => {
    return (await peer.query({ scope: 'mesh' })).held.length === size;
  }),
  status: row({ ...held, repeat: 5_000 }, ({ peer, size }) => peer.status().held === size),
  health: row({ ...held, repeat: 50_000 }, ({ peer }) => peer.health().ready),
  healthHandler: row(plus(held, given.probed, 20_000), ({ probe }) => probe() === 200),
  elect: calls({ ...free, size: 200 }, async (peer, name) => {
    const election = peer.elect(name);
    const wasLeader = await election.run(() => election.isLeader);
    await election.close();
    return wasLeader;
  }),
  schedule: runs((peer, name, work) => {
    return peer.schedule(name, daily, work, { catchUp: 86_400_000 });
  }),
  'schedule.run': row(plus({ ...jobs, start: given.mesh }, given.scheduled, 1), async (it) => {
    await Promise.all(it.schedules.map((schedule) => schedule.run()));
    return it.ran.size === it.size;
  }),
  'singleton-fire': runs((peer, name, work) => {
    return peer.singleton(name, work, compatible(peer, { per: 'id', remember: 3_600_000 }))('id');
  }),
  'singleton-always': runs((peer, name, work) => {
    const lead = ({ signal }: LeaderTerm) => Promise.all([work(), once(signal, 'abort')]);
    return peer.singleton(name, lead, { per: 'always' });
  }),
  runCoordinator: runs(async (peer, name, work) => {
    const coordinator = peer.runCoordinator();
    const key = `${name}:${startedAt.toISOString()}`;
    if (!(await coordinator.shouldRun(key, 30_000))) return;
    work();
    coordinator.onComplete(key);
  }),
  runOnce: runs((peer, name, work) => peer.runOnce(name, work, { keep: 3_600_000 })),
  'observer.report': row(plus(held, given.observed, 20), async ({ observer }) => {
    return (await observer.report()).peers.filter(({ report }) => report).length === 3;
  }),
  'observer.locks': row(plus(held, given.observed, 10), async ({ observer, size }) => {
    return (await observer.locks()).total === size;
  }),
  'observer.jobs': row(plus(jobs, given.observed, 3), async ({ observer, size }) => {
    return (await observer.jobs()).total === size;
  }),
  'observer.steal': row(plus(held, given.observed, 20), async ({ names, observer }) => {
    return (await observer.steal(names.pop() ?? '')).outcome === 'taken';
  }),
  observePeer: row({ ...held, repeat: 100 }, async ({ load, peer, size }) => {
    const view = load('lockmesh/observer').observePeer(peer);
    return view.own().counts.held === size && (await view.clocks()).length === 2;
  }),
  'scrape-locks': row(plus(held, given.metered, 20), async ({ registry, size }) => {
    return new RegExp(`^lockmesh_locks_held.* ${size}$`, 'm').test(await registry.metrics());
  }),
  'scrape-jobs': row(plus(jobs, given.metered, 3), async ({ registry, size }) => {
    return (await registry.metrics()).match(/^lockmesh_job_failed/gm)?.length === size;
  }),
  'dashboard-locks': row(plus(held, given.served, 10), async ({ size, update }) => {
    return JSON.parse(await update()).held === size;
  }),
  'dashboard-jobs': row(plus(jobs, given.served, 3), async ({ size, update }) => {
    return JSON.parse(await update()).jobs.summary === `${fixed(size)} jobs.`;
  }),
  'cli-status': row(held, async (it) => {
    return (await cli(it, 'status')).stdout.includes(`${fixed(it.size)} locks are held`);
  }),
  'cli-locks': row(held, async (it) => {
    return (await cli(it, 'locks', '--all')).stdout.match(/name:/g)?.length === it.size;
  }),
  'cli-jobs': row(jobs, async (it) => {
    return (await cli(it, 'jobs', '--all')).stdout.match(/name:/g)?.length === it.size;
  }),
  'cli-doctor': row(held, async (it) => (await cli(it, 'doctor')).stdout.includes('No problems')),
  'cli-watch': row(held, async (it) => {
    const watching = cli(it, 'watch', '--json');
    watching.child.stdout?.once('data', () => watching.child.kill());
    return (await watching).stdout.includes('"mesh"');
  }),
  'cli-steal': row(held, async (it) => {
    await cli(it, 'steal', '--yes', 'name:0');
    return it.locks.filter(isHeld).length === it.size - 1;
  }),
  'cli-run': row(held, async (it) => {
    return Number((await cli(it, 'run', 'one', '--', 'printenv', 'LOCK_TOKEN')).stdout) > 0;
  }),
  'cli-trace': row(traced, async (it) => {
    return JSON.parse((await cli(it, 'trace', '--json', it.file)).stdout).grants === it.size;
  }),
  'cli-keygen': row(bare, async (it) => /^\w{64}$/m.test((await cli(it, 'keygen')).stdout)),
  'cli-demo': row(bare, async (it) => (await cli(it, 'demo', '--once')).stdout.includes('Safe.')),
  runSim: row({ ...bare, size: 100, unit: 'grants' }, async (it) => {
    return (await given.simulate(it)).grants === it.size;
  }),
  checkHistory: row(history, ({ load, operations }) => {
    const { verdict, operations: count } = load('lockmesh/sim').checkHistory(operations);
    return verdict === 'ok' && count === operations.length;
  }),
  checkTrace: row(traced, ({ load, size, trace }) => {
    return load('lockmesh/sim').checkTrace(trace).grants === size;
  }),
};
