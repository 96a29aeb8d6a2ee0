/** What becomes of jobs that are due together (rule 15.37). */

import { describe, expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { StartGate } from '../../../src/peer/jobs/records/start-gate.ts';
import { meshOfThree, World } from '../../support/world.ts';

type Work = (job: number, lock: Pick<Lock, 'throwIfLost'>) => unknown;
type Options = { readonly maxHold?: number };
type StartBatch = (peer: Peer, count: number, work: Work, options?: Options) => void;

const hour = 3_600_000;

const upTo = (count: number): number[] => Array.from({ length: count }, (_, job) => job);
const sorted = (jobs: readonly number[]): number[] => jobs.toSorted((one, other) => one - other);

const schedules: StartBatch = (peer, count, work, options) => {
  for (const job of upTo(count))
    peer.schedule(`job ${job}`, hour, (run) => work(job, run), { catchUp: hour, ...options });
};

const calls: StartBatch = (peer, count, work, options) => {
  for (const job of upTo(count)) {
    const call = peer.singleton('job', (lock) => work(job, lock), {
      per: 'id',
      remember: hour,
      ...options,
    });
    call(`id ${job}`).catch(() => {});
  }
};

const locks: StartBatch = (peer, count, work, options) => {
  for (const job of upTo(count))
    peer.withLock(`row ${job}`, (lock) => work(job, lock), options).catch(() => {});
};

/** Runs all pending work. Unlike `settle`, it fires the timers that become due during a stall. */
async function runWithTimers(world: World): Promise<void> {
  await new Promise(setImmediate);
  do {
    for (const timer of world.timers) {
      if (timer.at <= world.now && world.timers.delete(timer)) timer.callback();
    }
  } while ((await world.step()) || (await world.step()));
}

/** Imitates a crash in job number `crashAt`. Returns how many jobs then start nowhere. */
async function lostInCrash(start: StartBatch, workMs: number, crashAt: number): Promise<number> {
  const count = crashAt + (workMs > 0 ? 20 : 100);
  const { world, a, b } = await meshOfThree({}, { isPaced: true, isPlain: true });
  const started: number[] = [];
  start(a, count, (job) => {
    if (started.length === crashAt) return;
    if (started.push(job) === crashAt) world.network.cut('a', 'b', 'c');
    world.stall(workMs);
  });
  await world.advance(100);
  start(b, count, (job) => started.push(job));
  await world.advance(15_000);
  expect(started.length).toBe(new Set(started).size);
  return count - started.length;
}

/** Runs jobs that block for `workMs`, and checks that each starts once and keeps its lock. */
async function keepsMaxHold(start: StartBatch, workMs: (order: number) => number): Promise<void> {
  const { world, a } = await meshOfThree({}, { isPaced: true });
  const lost: unknown[] = [];
  a.on('lost', (_, error) => lost.push(error.message));
  const started: number[] = [];
  const work: Work = (job, { throwIfLost }) => {
    world.stall(workMs(started.push(job)));
    throwIfLost();
  };
  start(a, 30, work, { maxHold: 500 });
  await runWithTimers(world);
  expect({ started: sorted(started), lost }).toEqual({ started: upTo(30), lost: [] });
}

/** Takes jobs through the gate, and returns the most that were recorded but not started. */
async function mostRecorded(world: World, gate: StartGate, workMs: number): Promise<number> {
  let recorded = 0;
  let recordedMax = 0;
  const run = async (): Promise<void> => {
    const ticket = gate.enter(0);
    await ticket.admitted;
    recordedMax = Math.max(recordedMax, ++recorded);
    await null;
    recorded -= 1;
    ticket.start();
    await null;
    world.stall(workMs);
  };
  await world.run(Promise.all(upTo(300).map(run)), 60_000);
  return recordedMax;
}

describe.each([
  ['schedules', schedules],
  ['singleton calls', calls],
])('in a batch of %s', (_, start) => {
  test('a crash loses none of the slow jobs that have not started', async () => {
    expect(await lostInCrash(start, 60, 8)).toBe(0);
  });

  test('a crash loses less than one window of quick jobs', async () => {
    expect(await lostInCrash(start, 0, 130)).toBeLessThan(64);
  });

  test('slow jobs keep their maxHold', () => keepsMaxHold(start, () => 100));

  test('hung jobs hold up no others', async () => {
    const { world, a } = await meshOfThree();
    const started: number[] = [];
    start(a, 100, (job) => new Promise(() => started.push(job)));
    await world.settle();
    expect(sorted(started)).toEqual(upTo(100));
  });
});

test('slow schedules keep their maxHold in a window that was sized for quick ones', () =>
  keepsMaxHold(schedules, (order) => (order > 9 ? 100 : 0)));

test('slow withLock calls keep their maxHold in a batch', () => keepsMaxHold(locks, () => 100));

test('a schedule starts even if a job in its window blocks beyond the lease', async () => {
  const { world, a } = await meshOfThree({}, { isPaced: true });
  const started: number[] = [];
  const work: Work = (job) => world.stall(started.push(job) === 2 ? 11_000 : 0);
  schedules(a, 10, work);
  await world.advance(30_000);
  expect(sorted(started)).toEqual(upTo(10));
});

test('a singleton call does not wait for all of an earlier batch', async () => {
  const { world, a } = await meshOfThree({}, { isPaced: true });
  const started: unknown[] = [];
  const urgent = a.singleton('urgent', () => started.push('urgent'), { per: 'id', remember: hour });
  calls(a, 30, (job) => {
    if (started.push(job) === 2) void urgent('now');
    world.stall(30);
  });
  await world.advance(2_000);
  expect(started.slice(0, 10)).toContain('urgent');
});

test('a waiting run gets a place only when a different run gives it up', async () => {
  const world = new World();
  const gate = new StartGate(world.runtime('a'));
  const stuck = gate.enter(0);
  let isAdmitted = false;
  const admitted = gate.enter(0).admitted?.then(() => {
    isAdmitted = true;
  });
  await world.advance(hour);
  expect(admitted).toBeDefined();
  expect(isAdmitted).toBe(false);
  stuck.leave();
  await world.run(admitted, 0);
});

test('the window has as many places as runs fit into 50 ms, and one more', async () => {
  const places = [];
  for (const workMs of [0, 5, 30]) {
    const world = new World();
    places.push(await mostRecorded(world, new StartGate(world.runtime('a')), workMs));
  }
  expect(places).toEqual([64, 11, 2]);
});

test('a job that blocks after its first await counts as slow', async () => {
  const world = new World();
  expect(await mostRecorded(world, new StartGate(world.runtime('a')), 60)).toBe(1);
});

test('quick jobs do not enlarge the window of a later batch', async () => {
  const world = new World();
  const gate = new StartGate(world.runtime('a'));
  await mostRecorded(world, gate, 0);
  expect(await mostRecorded(world, gate, 60)).toBe(1);
});
