/** Singletons with an external scheduler: every instance calls the job, and one runs it. */

import { describe, expect, test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { SingletonOptions } from '../../../src/peer/api/singleton.ts';
import { errorOf } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer, voterOptions } from '../../support/world.ts';
import { byId } from './job-world.ts';

const at = new Date('2025-12-31T03:00:00Z');

/** Three peers with the same singleton. `done` lists the peers that ran the work, in order. */
async function three(options: SingletonOptions = byId) {
  const { world, peers } = await meshOfThree();
  const done: string[] = [];
  const jobs = peers.map((peer) => {
    const work = async (lock: Lock): Promise<string> => {
      expect(lock.held).toBe(true);
      done.push(peer.id);
      return `by ${peer.id}`;
    };
    return peer.singleton('nightly', work, options);
  });
  return { world, peers, done, jobs };
}

describe('a singleton', () => {
  test('runs once per occurrence, on one of the instances that call it', async () => {
    const { world, done, jobs } = await three();
    const all = await world.run(Promise.all(jobs.map((job) => job(at))));
    expect(all.filter((result) => result !== undefined)).toEqual([`by ${done[0]}`]);
    expect(done).toHaveLength(1);
  });

  test('is not repeated by an instance with a slow clock, which can run the next one', async () => {
    const { world, done, jobs } = await three({ per: 'id', remember: 5_000 });
    for (const [index, job] of jobs.entries()) {
      expect(await world.run(job({ date: at }))).toBe(index === 0 ? 'by a' : undefined);
      await world.advance(2_000);
    }
    expect(await world.run(jobs[2]?.(new Date(at.getTime() + 60_000)))).toBe('by c');
    expect(done).toEqual(['a', 'c']);
  });

  test('without a due time runs once for all peers that call it in one period', async () => {
    const { world, peers, done, jobs } = await three({ per: 3_000 });
    for (const job of jobs) {
      void job();
      await world.settle();
    }
    expect(done).toEqual(['a']);
    await world.advance(3_001);
    expect(peers[0].status().held).toBe(0);
    expect(await world.run(jobs[1]?.())).toBe('by b');
  });

  test.each([
    ['no time, as setInterval does', undefined],
    ['its own object, as croner does', { currentRun: () => new Date() }],
    ['a function, as cron does', () => {}],
  ])('runs each occurrence once if the scheduler passes %s', async (_, fire) => {
    const { world, done, jobs } = await three({ per: 2_000 });
    for (let fires = 1; fires <= 5; fires += 1) {
      // The instances call in a different order each time.
      for (const at of [0, 1, 2]) {
        void jobs[(at + fires) % 3]?.(fire);
        await world.advance(20);
      }
      expect(done).toHaveLength(fires);
      await world.advance(2_000);
    }
  });

  test('runs two due times with overlap: true, and rejects both on a lost lock', async () => {
    const { world, a, b } = await meshOfThree();
    let runs = 0;
    const options = { per: 1_000, overlap: true };
    const job = a.singleton('long', () => new Promise(() => (runs += 1)), options);
    const first = errorOf(job());
    await world.advance(1_000);
    const both = [first, errorOf(job())];
    await world.settle();
    expect(runs).toBe(2);
    void a.close({ drain: 0 });
    expect(await Promise.all(both)).toMatchObject([
      { code: 'ERR_PEER_CLOSED' },
      { code: 'ERR_PEER_CLOSED' },
    ]);
    // The work never settles, so its lock must expire.
    await world.advance(12_000);
    expect(await world.run(b.singleton('long', () => 'b', { per: 1_000 })())).toBe('b');
  });

  test('without a due time is rejected while its peer drains', async () => {
    const { world, peers, done, jobs } = await three({ per: 1_000 });
    const [a] = peers;
    const lock = a.acquire('busy');
    expect(await world.run(jobs[0]?.())).toBe('by a');
    void a.close({ drain: 60_000 });
    const late = await world.run(jobs[0]?.().catch((error: unknown) => error));
    expect(late).toMatchObject({ code: 'ERR_PEER_CLOSED' });
    expect(done).toEqual(['a']);
    await (await lock).release();
  });

  test('without a due time runs on a different peer once the next period begins', async () => {
    const { world, done, jobs } = await three({ per: 2_000 });
    for (const second of [2, 4, 6]) {
      await world.advance(1_000 * second - world.now);
      await world.run(jobs[0]?.());
    }
    await world.advance(1_000);
    await world.run(jobs[1]?.());
    expect(done).toEqual(['a', 'a', 'a']);
    await world.advance(1_000);
    await world.run(jobs[1]?.());
    expect(done).toEqual(['a', 'a', 'a', 'b']);
  });

  test('that fails rejects only on the instance that ran it, and is not run again', async () => {
    const { world, peers } = await meshOfThree();
    const runs: string[] = [];
    const jobs = peers.map((peer) =>
      peer.singleton(
        'failing',
        () => {
          runs.push(peer.id);
          throw new Error('no disk');
        },
        byId,
      ),
    );
    const all = await world.run(Promise.allSettled(jobs.map((job) => job(at))));
    const rejected = all.filter(({ status }) => status === 'rejected');
    expect(rejected).toMatchObject([{ reason: { message: 'no disk' } }]);
    expect(runs).toHaveLength(1);
  });

  test('holds its lock for the whole run, even if remember is shorter', async () => {
    const { world, a, b } = await meshOfThree();
    let finish = (): void => {};
    const work = (): Promise<void> => new Promise((resolve) => (finish = resolve));
    const ran = a.singleton('long', work, { per: 'id', remember: 10 })('text');
    await world.advance(4_000);
    const other = b.singleton('long', () => 'b', { per: 'id', remember: 10 });
    expect(await world.run(other('text'))).toBe(undefined);
    finish();
    await ran;
    await world.advance(11);
    expect(await world.run(other('text'))).toBe('b');
  });

  test('rejects without a quorum, and does not run the work', async () => {
    const { world, peer } = await onePeer(voterOptions('a', ['a', 'b', 'c']));
    let runs = 0;
    const job = peer.singleton('x', () => (runs += 1), byId);
    expect(await world.run(errorOf(job(at)), 60_000)).toMatchObject({ code: 'ERR_NO_QUORUM' });
    expect(runs).toBe(0);
  });
});

describe('a peer that closes', () => {
  test('waits for running work, but not for remembered runs to expire', async () => {
    const { world, a, b, c } = await meshOfThree();
    let finish = (): void => {};
    const work = () => new Promise<void>((resolve) => (finish = resolve));
    const ran = a.singleton('nightly', work, byId)(at);
    const cron = a.runCoordinator();
    expect(await world.run(cron.shouldRun('job', 60_000))).toBe(true);
    const closed = a.close({ drain: 60_000 });
    await world.advance(1_000);
    cron.onComplete('job');
    expect(await isSettled(world, closed)).toBe(false);
    finish();
    await ran;
    expect(await isSettled(world, closed)).toBe(true);
    const others = [
      b.singleton('nightly', () => 'b', byId)(at),
      c.runCoordinator().shouldRun('job', 60_000),
    ];
    expect(await world.run(Promise.all(others))).toEqual([undefined, false]);
    await world.advance(57_000);
    expect(await world.run(c.runCoordinator().shouldRun('job', 60_000))).toBe(false);
    await world.advance(3_000);
    expect(await world.run(c.runCoordinator().shouldRun('job', 60_000))).toBe(true);
  });

  test('without a drain waits for the end of a run, which no other instance repeats', async () => {
    const { world, a, b } = await meshOfThree();
    const cron = a.runCoordinator();
    expect(await world.run(cron.shouldRun('job', 60_000))).toBe(true);
    const closed = a.close();
    expect(await world.run(b.runCoordinator().shouldRun('job', 60_000))).toBe(false);
    cron.onComplete('job');
    await world.run(closed);
    expect(await world.run(b.runCoordinator().shouldRun('job', 60_000))).toBe(false);
  });
});

describe('a run coordinator', () => {
  test('returns true to one caller per key, until the requested time has passed', async () => {
    const { world, peers } = await meshOfThree();
    const coordinators = peers.map((peer) => peer.runCoordinator());
    const ask = async (index: number, key: string): Promise<boolean | undefined> => {
      const answer = coordinators[index]?.shouldRun(key, 1_000);
      await world.settle();
      return answer;
    };
    expect(await ask(0, 'job:1')).toBe(true);
    coordinators[0]?.onComplete('job:1');
    expect(await ask(0, 'job:1')).toBe(false);
    expect(await ask(1, 'job:1')).toBe(false);
    expect(await ask(1, 'job:2')).toBe(true);
    await world.advance(1_001);
    expect(await ask(2, 'job:1')).toBe(true);
  });
});
