/** Peers of the last release share a job's record and its pages with current peers (rule 15.3). */

import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import { Stream } from '../../../src/sim/world/random.ts';
import type { observePeer } from '../../../src/tools/observer/index.ts';
import { answered, observable } from '../../support/observed-mesh.ts';
import { projectRoot } from '../../support/project-root.ts';
import { lastRelease, unpack } from '../../support/released.ts';
import { openPeer, voterOptions, World } from '../../support/world.ts';
import { due, JobWorld } from './job-world.ts';
import { dayMs } from './recorded-job.ts';
import { scheduleOn } from './schedule-on.ts';
import { play } from './timed-calls.ts';

const ids = [...'abc'];
let openOld: typeof openPeer;
let observeOld: typeof observePeer;

beforeAll(async () => {
  const folder = await unpack(lastRelease);
  symlinkSync(join(projectRoot(), 'node_modules'), join(folder, 'node_modules'));
  const open: typeof openPeer = (await import(join(folder, 'test/support/world.ts'))).openPeer;
  openOld = async (...args) => passingFire(await open(...args));
  observeOld = (await import(join(folder, 'src/tools/observer/index.ts'))).observePeer;
  return () => rmSync(folder, { recursive: true });
});

/** Makes an old peer pass `per: 'fire'`, whatever the test passes to the new peers. */
function passingFire<T extends Peer>(peer: T): T {
  const singleton = peer.singleton.bind(peer) as (...args: unknown[]) => unknown;
  const value = (name: string, work: unknown, options: object): unknown =>
    singleton(name, work, { ...options, per: 'fire' });
  return Object.defineProperty(peer, 'singleton', { value });
}

async function meshOf(...opens: [typeof openPeer, typeof openPeer, typeof openPeer]) {
  const world = new World();
  const peers = await Promise.all(
    opens.map((open, at) => open(world, voterOptions(ids[at] ?? '', ids), observable)),
  );
  await world.run(Promise.all(peers.map((peer) => peer.ready())));
  return { world, job: new JobWorld(world), peers: peers as Peer[] };
}

test.each([1, 2])('each time runs once in an upgrade and a rollback, seed %i', async (seed) => {
  const first = seed === 1 ? openOld : openPeer;
  const second = seed === 1 ? openPeer : openOld;
  const { world, job, peers } = await meshOf(first, first, first);
  const [random, ran] = [new Stream(seed), new Set<number>()];
  for (const open of [second, first]) {
    for (const [at, id] of ids.entries()) {
      for (let left = 30; left > 0; left--) {
        await world.advance(50 * random.between(1, 100));
        const [live, past] = [job.wall, due - random.between(1, 5_000) * dayMs];
        expect(await job.fire(random.shuffled(peers), live)).toBe(1);
        ran.add(live);
        expect(await job.fire(random.shuffled(peers), past)).toBe(ran.has(past) ? 0 : 1);
        ran.add(past);
        expect(await job.fire(peers, random.pick([...ran]))).toBe(0);
      }
      await world.run(peers[at]?.close());
      peers[at] = await open(world, voterOptions(id, ids));
      await world.run(peers[at].ready(), 10_000);
    }
  }
  for (const time of ran) expect(await job.fire(peers, time)).toBe(0);
});

test('old and new peers take turns with a schedule that lists its recent runs', async () => {
  const { world, peers } = await meshOf(openPeer, openOld, openOld);
  const starts: string[] = [];
  for (const peer of [...peers, ...peers]) {
    const job = scheduleOn({ world, peer }, 60_000, { catchUp: starts.length && 60_000 });
    await world.advance(120_000);
    await world.run(job.stop());
    expect(job.warnings()).toEqual([]);
    starts.push(...job.starts);
  }
  expect(starts).toEqual(
    Array.from({ length: 12 }, (_, at) => `${60 * at + 60}#1 at ${60 * at + 60}`),
  );
});

test('an old peer reports a run in progress as running in the recent runs', async () => {
  const { world, peers } = await meshOf(openPeer, openPeer, openOld);
  const [a, , c] = peers as [Peer, Peer, Peer];
  a.schedule('job', 60_000, () => new Promise(() => {}));
  await world.advance(60_000);
  const { jobs } = await answered(world, observeOld(c).jobs({ name: 'job' }));
  expect(jobs).toMatchObject([{ outcome: 'running', recent: [{ outcome: 'running' }] }]);
});

test('an old observer accepts a report with a type of warning that it does not know', async () => {
  const { world, peers } = await meshOf(openPeer, openOld, openOld);
  peerParts.get(peers[0]).warnings.warn({ type: 'from-the-future', message: 'A new warning' });
  const report = await answered(world, observeOld(peers[2]).report());
  const { events } = report.peers.find(({ id }) => id === 'a').report;
  expect(events).toContainEqual(expect.objectContaining({ warning: 'from-the-future' }));
});

test('a backfill runs on new peers while an old peer runs the regular schedule', async () => {
  const { world, job, peers } = await meshOf(openOld, openPeer, openPeer);
  for (let at = 1; at <= 100; at++) {
    await world.advance(1_000);
    expect([
      await job.fire(peers, job.wall),
      await job.fire(peers.toReversed(), due - at * dayMs),
    ]).toEqual([1, 1]);
  }
});

test('a string occurrence runs once, whether an old peer or a new peer calls first', async () => {
  const { job, peers } = await meshOf(openOld, openPeer, openPeer);
  for (const text of ['x', 'x@y']) {
    expect(await job.fire(peers, `${text} 1`)).toBe(1);
    expect(await job.fire(peers.toReversed(), `${text} 2`)).toBe(1);
  }
});

test.each(['x', 'x@y'])('both versions skip "%s" while its run outlasts its record', async (id) => {
  const { world, job, peers } = await meshOf(openOld, openPeer, openPeer);
  const [old, current] = peers as [Peer, Peer];
  job.options = { remember: 1_000 };
  for (const [runner, other] of [
    [old, current],
    [current, old],
  ] as const) {
    const finish = job.holdWork();
    const running = job.call(runner, id);
    await world.advance(60_000);
    expect(await job.fire([other], id)).toBe(0);
    finish();
    expect(await world.run(running)).toBe(true);
    await world.advance(60_000);
  }
});

test('an occurrence runs once if the upgrade also adds the due time', async () => {
  const { world, job, peers } = await meshOf(openOld, openPeer, openPeer);
  await world.advance(due + 60_002 - job.wall);
  job.options = { per: '* * * * *' };
  expect(await job.fire(peers.slice(0, 1))).toBe(1);
  expect(await job.fire(peers.slice(1), due + 60_000)).toBe(0);
});

const seeds = Array.from({ length: 10 }, (_, at) => at + 1);

test.each(seeds)('no interval that a new peer ran is run again, seed %i', async (seed) => {
  const [intervalMs, random] = [60_000, new Stream(seed)];
  const { world, job, peers } = await meshOf(openOld, openOld, openOld);
  const runs: { readonly interval: number; readonly isNew: boolean }[] = [];
  const startTimer = (peer: Peer, isNew: boolean) => {
    const work = () => runs.push({ interval: Math.floor((job.wall + 500) / intervalMs), isNew });
    return { call: peer.singleton('job', work, { per: intervalMs }), at: world.now + intervalMs };
  };
  const timers: ReturnType<typeof startTimer>[] = [];
  const runTimers = async (ms: number): Promise<void> => {
    const end = world.now + ms;
    for (;;) {
      const next = timers.toSorted((a, b) => a.at - b.at)[0];
      await world.advance(Math.max(0, Math.min(next?.at ?? end, end) - world.now));
      if (next === undefined || next.at > end) return;
      next.at += intervalMs;
      await world.run(next.call());
    }
  };
  for (const peer of peers) {
    await runTimers(random.between(1, intervalMs));
    timers.push(startTimer(peer, false));
  }
  // Each step of the upgrade and of the rollback leaves a mixed mesh for a few intervals.
  for (const open of [openPeer, openOld]) {
    for (const [at, id] of ids.entries()) {
      await runTimers(random.between(intervalMs, 5 * intervalMs));
      await world.run(peers[at]?.close());
      peers[at] = await open(world, voterOptions(id, ids));
      await world.run(peers[at].ready(), 10_000);
      timers[at] = startTimer(peers[at], open === openPeer);
    }
  }
  await runTimers(4 * intervalMs);

  const ofNewPeers = runs.filter(({ isNew }) => isNew).map(({ interval }) => interval);
  const shared = runs.map(({ interval }) => interval).filter((it) => ofNewPeers.includes(it));
  expect(shared).toEqual([...new Set(ofNewPeers)]);
  expect(ofNewPeers).not.toEqual([]);
  expect(runs.at(-1)?.isNew).toBe(false);
});

test('cron calls run once each while old and new peers take turns', async () => {
  const { world, peers } = await meshOf(openOld, openPeer, openPeer);
  const steps = 'b0 a1 c2 b60 a61 c62 b120 a121 c122 a180 b181 c182 c240 a241 b242';
  expect(await play(world, peers, steps, () => '* * * * *')).toBe('b0 b60 b120 a180 c240');
});
