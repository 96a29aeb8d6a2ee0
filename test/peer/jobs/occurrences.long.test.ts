/** Which call runs an occurrence (section 15). */

import { describe, expect, test } from 'vitest';
import { errorOf } from '../../support/waiting.ts';
import { framesFrom, isSettled } from '../../support/world.ts';
import { partsOf } from '../change-world.ts';
import { byId, due, lease, threeWithJob } from './job-world.ts';

describe('an occurrence with a due time', () => {
  test('is not repeated by an instance that catches up on hundreds of occurrences', async () => {
    const { a, b, job } = await threeWithJob();
    const times = Array.from({ length: 200 }, (_, at) => due - 1_000 * (200 - at));
    for (const time of times) await job.fire([a], time);
    await job.world.advance(2 * lease);
    const late = await job.world.run(Promise.all(times.map((time) => job.call(b, time))));
    expect([job.runs.length, late.includes(true), job.warnings]).toEqual([200, false, []]);
  });

  test('runs if the call is late and no instance has run it', async () => {
    const { a, b, job } = await threeWithJob();
    for (const second of [0, 1, 2, 4, 5]) await job.fire([a], due + 1_000 * second);
    expect(await job.fire([b, a], due + 3_000)).toBe(1);
  });

  test('runs once in a newest-first backfill that overlaps the live schedule', async () => {
    const { a, b, job } = await threeWithJob();
    const days = Array.from({ length: 70 }, (_, at) => due - 86_400_000 * (at + 1));
    const times = days.flatMap((day, at) => (at % 10 === 0 ? [day, due + 100 * at] : day));
    for (const time of times) expect(await job.fire([a], time)).toBe(1);
    for (const time of times.slice(35, 55)) expect(await job.fire([b], time)).toBe(0);
    expect(job.warnings).toEqual([]);
  });

  test('is rejected if full voters may have dropped it, and other occurrences run', async () => {
    const { world, a, b, job } = await threeWithJob({ limits: { recordsMax: 2 } });
    const timeAt = (at: number): number => due - 1_000 * at ** 3;
    for (let at = 70; at > 0; at--) expect(await job.fire([a], timeAt(at))).toBe(1);
    const error = await world.run(errorOf(job.call(b, timeAt(70))));
    expect(error).toMatchObject({ code: 'ERR_OVERLOADED', names: ['job'] });
    expect(String(error)).toContain('cannot prevent a duplicate run');
    expect([await job.fire([b, a], timeAt(71)), await job.fire([b, a], due)]).toEqual([1, 1]);
  });

  test('in the future is rejected if the voters are full, and never runs twice', async () => {
    const { world, a, b, job } = await threeWithJob({ limits: { recordsMax: 1 } });
    const times = Array.from({ length: 64 }, (_, at) => due + 3_000_000 - 40_000 * at);
    for (const time of times) expect(await job.fire([a], time)).toBe(1);
    const error = await world.run(errorOf(job.call(a, due + 100_000)));
    expect(error).toMatchObject({ code: 'ERR_OVERLOADED' });
    expect(await job.fire([a], due - 1_000)).toBe(1);
    for (const time of times) expect(await job.fire([b], time)).toBe(0);
  });

  test('far in the future warns, runs once, and blocks no later occurrence', async () => {
    const { a, b, job } = await threeWithJob();
    for (let at = 1; at <= 70; at++) expect(await job.fire([a, b], 2 * due + at ** 3)).toBe(1);
    expect(job.warningsOf('job-time')[0]).toMatch(
      /^Job "job" .* more than an hour in the future \(occurrence /,
    );
    expect(await job.fire([b, a], due)).toBe(1);
    expect(await job.fire([b, a], due + 1_000)).toBe(1);
  });

  test('is not blocked by many incorrect due times within the next hour', async () => {
    const { a, b, job } = await threeWithJob();
    for (let at = 0; at < 70; at++) await job.fire([a], due + 1_800_000 + 5 * at ** 3);
    expect(await job.fire([b, a], due)).toBe(1);
  });

  test('runs for each multiple of 50 ms, even if only one instance passes it', async () => {
    const { peers, job } = await threeWithJob();
    for (const peer of [...peers, ...peers]) {
      await job.world.advance(50);
      expect(await job.fire([peer], job.wall)).toBe(1);
    }
  });

  test('is read under a shared lock by the calls that lose', async () => {
    const { world, a, b, c, job } = await threeWithJob();
    const frames = framesFrom(world, 'c');
    await world.run(Promise.all([a, b, c].map((peer) => job.call(peer, due))));
    const reads = frames.flatMap(({ messages }) => messages.filter(({ type }) => type === 'read'));
    expect([job.runs, reads]).toMatchObject([['a'], [{ token: 0 }, { token: 0 }]]);
  });

  test('runs for each exact time that all instances pass, even closely spaced ones', async () => {
    const { peers, job } = await threeWithJob();
    for (let at = 0; at < 12; at++) {
      await job.world.advance(5);
      expect(await job.fire([...peers.slice(at % 3), ...peers], job.wall)).toBe(1);
    }
    expect(job.warnings).toEqual([]);
  });

  test('runs once per interval if each instance reads its own clock', async () => {
    const { a, b, job } = await threeWithJob();
    job.options = { per: 2_000 };
    // The first instance reads a whole second, then the other instance does, then neither.
    for (const [ofA, ofB] of [
      [0, 2],
      [-2, 0],
      [1, 3],
      [1, 300],
    ] as const) {
      await job.world.advance(2_000 - (job.wall % 2_000) + ofA);
      const ran = await job.fire([a], new Date(job.wall));
      await job.world.advance(ofB - ofA);
      expect([ran, await job.fire([b], new Date(job.wall))]).toEqual([1, 0]);
    }
    expect(job.warnings).toEqual([]);
  });
});

describe('an occurrence identified by a string', () => {
  test.each([['noon'], [12]])('such as %j expires after `remember`', async (text) => {
    const { a, b, c, job } = await threeWithJob();
    job.options = { remember: 60_000 };
    expect(await job.fire([a, b], text)).toBe(1);
    await job.world.run(a.close());
    await job.world.advance(59_990);
    expect(await job.fire([b, c], text)).toBe(0);
    await job.world.advance(20);
    expect(await job.fire([b, c], text)).toBe(1);
  });

  test('is distinct from one of a different job with the same lock name', async () => {
    const { world, a, b } = await threeWithJob();
    const runs: string[] = [];
    const call = (peer: typeof a, name: string, text: string, remember: number) => {
      const work = () => runs.push(name) === 1 && new Promise(() => {});
      void peer.singleton(name, work, { per: 'id', remember })(text);
      return world.advance(100);
    };
    for (const peer of [a, b]) {
      await call(peer, 'mail', 'x@y', 1_000);
      await call(peer, 'mail@x', 'y', 5_000);
    }
    // The first run still works, and the second is still remembered.
    await world.advance(2_000);
    await call(b, 'mail', 'x@y', 1_000);
    await call(b, 'mail@x', 'y', 5_000);
    expect(runs).toEqual(['mail', 'mail@x']);
  });

  test('uses the lock that it is named after, even if the name is ambiguous', async () => {
    const { world, a, b, job } = await threeWithJob();
    const lock = await world.run(a.acquire('job@x@y'));
    expect(await job.fire([b], 'x@y')).toBe(0);
    await world.run(lock.release());
    expect(await job.fire([b], 'x@y')).toBe(1);
  });

  test('may make its lock name as long as the limit allows', async () => {
    const { peers, job } = await threeWithJob();
    for (const end of 'xy') expect(await job.fire(peers, `${'ü'.repeat(509)}${end}`)).toBe(1);
  });
});

describe('an occurrence without a due time', () => {
  test('runs on a different instance after the previous winner has closed', async () => {
    const { a, b, c, job } = await threeWithJob();
    expect(await job.fire([a, b, c])).toBe(1);
    await job.world.run(a.close());
    await job.world.advance(2_000);
    expect(await job.fire([c, b])).toBe(1);
  });

  test('is not repeated by a scheduler that catches up after a pause', async () => {
    const { a, b, job } = await threeWithJob();
    await job.fire([a, b]);
    for (let at = 0; at < 40; at++) {
      await job.world.advance(1_000);
      await job.fire([a]);
    }
    await job.world.run(Promise.all(Array.from({ length: 40 }, () => job.call(b))));
    expect(job.runs).toHaveLength(41);
    await job.world.advance(1_000);
    expect(await job.fire([b, a])).toBe(1);
  });

  test('is not repeated after a pause that is longer than remember', async () => {
    const { a, b, job } = await threeWithJob();
    job.options = { per: 60_000, remember: 2_000 };
    await job.fire([a]);
    job.world.stall(5_000);
    expect(await job.fire([b])).toBe(0);
  });

  test('is not repeated by a clock that is behind by many intervals', async () => {
    const { world, a, b, job } = await threeWithJob();
    await job.fire([a]);
    await world.advance(3 * lease);
    world.wallAtZero -= 3 * lease;
    expect(await job.fire([b])).toBe(0);
    await world.advance(1_000);
    expect(await job.fire([b])).toBe(1);
  });

  test("uses its scheduler's time if the application has replaced Date", async () => {
    const { world, a, b, job } = await threeWithJob();
    partsOf(b).runtime.applicationWall = () => job.wall - 3 * lease;
    await job.fire([a]);
    await world.advance(3 * lease);
    expect(await job.fire([b])).toBe(0);
  });

  test.each([2, 1_500])('runs once while a deploy adds the due time, %i ms late', async (ms) => {
    const { world, a, b, job } = await threeWithJob();
    job.options = { per: 3_000 };
    for (let at = 1; at <= 4; at++) {
      const time = job.wall - (job.wall % 3_000) + 3_000;
      await world.advance(time + ms - job.wall);
      if (at % 2 === 0) await job.fire([b], time);
      await job.fire([a]);
      if (at % 2 === 1) await job.fire([b], time);
      expect(job.runs).toHaveLength(at);
    }
  });

  test('matches every call with its own due time, and no other due time', async () => {
    const { a, b, job } = await threeWithJob();
    job.options = { per: 1_000 };
    await job.fire([a]);
    const now = job.wall - (job.wall % 1_000);
    expect([await job.fire([b], now + 1_000), await job.fire([b], now - 60_000)]).toEqual([1, 1]);
    expect(await job.fire([b, b, a], now)).toBe(0);
  });

  test('matches no due time in a backfill, however long remember is', async () => {
    const { a, b, job } = await threeWithJob();
    job.options = { per: 3_600_000, remember: 7 * 86_400_000 };
    await job.fire([a]);
    for (const hours of [3, 2, 1]) expect(await job.fire([b], due - hours * 3_600_000)).toBe(1);
  });

  test('runs on a new instance after the clocks were set back by minutes', async () => {
    const { world, a, b, job } = await threeWithJob();
    await job.fire([a]);
    world.wallAtZero -= 600_000;
    await world.advance(2 * lease);
    expect(await job.fire([b])).toBe(1);
  });

  test('is not repeated by a peer whose first call is late and whose clock is behind', async () => {
    const { world, a, b, job } = await threeWithJob();
    await job.fire([a]);
    await world.advance(1_000);
    await job.fire([a]);
    world.wallAtZero -= 400;
    expect([await job.fire([b]), await job.fire([b])]).toEqual([0, 0]);
  });

  test('runs on a new instance whose clock has jumped ahead', async () => {
    const { world, a, b, job } = await threeWithJob();
    for (let at = 0; at < 3; at++) await job.fire([a]);
    world.wallAtZero += 1_800_000;
    await world.advance(60_000);
    expect(await job.fire([b])).toBe(1);
  });

  test('runs on an instance whose scheduler dropped earlier occurrences', async () => {
    const { a, b, job } = await threeWithJob();
    await job.fire([a, b]);
    for (let second = 0; second < 16; second++) {
      await job.world.advance(1_000);
      expect(await job.fire(second < 4 ? [a] : [a, b])).toBe(1);
    }
    await job.world.advance(1_000);
    expect(await job.fire([b])).toBe(1);
  });

  test("leaves the job's name free for the application's own locks", async () => {
    const { world, a } = await threeWithJob();
    const guarded = a.singleton('job', (own) => a.locks.request('job', () => own.name), {
      per: 60_000,
    });
    expect(await world.run(guarded())).toBe(`job@${due}`);
  });

  test('runs about a lease after an instance has crashed during a run', async () => {
    const { world, a, b, c, job } = await threeWithJob();
    const finish = job.holdWork();
    void job.call(a).catch(() => {});
    await job.fire([b, c]);
    world.network.crash('a');
    job.work = () => {};
    await world.advance(1.25 * lease);
    expect(await job.fire([b, c])).toBe(1);
    expect(job.runs).toEqual(['a', 'b']);
    finish();
  });

  test('is skipped with a warning during a long run on a different instance', async () => {
    const { world, a, b, job } = await threeWithJob();
    job.holdWork();
    void job.call(a);
    await job.fire([b]);
    await world.advance(1_000);
    expect(await world.run(job.call(b))).toBe(false);
    expect([job.runs, job.warningsOf('job-skipped').length]).toEqual([['a'], 1]);
  });

  test('runs once, without warnings, while long runs overlap', async () => {
    const { world, a, b, job } = await threeWithJob();
    job.options = { overlap: true };
    const finish = job.holdWork();
    const calls = [job.call(a), job.call(b)];
    for (let second = 0; second < 30; second++) {
      for (const peer of second % 7 < 3 ? [b, a] : [a, b]) {
        await world.advance(calls.length % 2 === 0 ? 900 : 100);
        calls.push(job.call(peer));
      }
    }
    await world.settle();
    finish();
    await world.run(Promise.all(calls));
    expect([job.runs.length, job.warnings]).toEqual([31, []]);
  });
});

describe('overlap: false', () => {
  test.each([
    ['a due time', (at: number) => due + 1_000 * at],
    ['a string', (at: number) => `fire ${at}`],
    ['no time', () => undefined],
  ])('skips an occurrence with %s during a run, and warns once', async (_, fireAt) => {
    const { world, a, peers, job } = await threeWithJob();
    job.options = { overlap: false };
    const finish = job.holdWork();
    const first = job.call(a, fireAt(0));
    await job.fire(peers.slice(1), fireAt(0));
    await world.advance(1_000);
    expect(await job.fire(peers.toReversed(), fireAt(1))).toBe(0);
    expect(job.warningsOf('job-skipped')).toEqual([expect.stringContaining('has not finished')]);
    finish();
    await world.run(first);
    await world.advance(1_000);
    expect(await job.fire(peers.toReversed(), fireAt(2))).toBe(1);
  });

  test('prevents overlapping runs of a node-cron task, even beyond its lease', async () => {
    const { world, a, b } = await threeWithJob();
    const [one, other] = [
      a.runCoordinator({ overlap: false }),
      b.runCoordinator({ overlap: false }),
    ];
    const key = (task: string, second: number) => `${task}:2026-01-01T00:00:0${second}.000Z`;
    expect(await world.run(one.shouldRun(key('x', 0), 100))).toBe(true);
    await world.advance(1_000);
    expect(await world.run(other.shouldRun(key('x', 1), 100))).toBe(false);
    expect(await world.run(other.shouldRun(key('y', 1), 100))).toBe(true);
    one.onComplete(key('x', 0));
    expect(await world.run(other.shouldRun(key('x', 0), 100))).toBe(false);
    expect(await world.run(other.shouldRun(key('x', 2), 100))).toBe(true);
  });

  test('must be a boolean', async () => {
    const { a } = await threeWithJob();
    const overlap = 'no' as never;
    const why = 'the "overlap" option must be true or false, received "no"';
    expect(() => a.runCoordinator({ overlap })).toThrow(why);
    expect(() => a.singleton('x', () => {}, { per: 1_000, overlap })).toThrow(why);
  });
});

test('each call waits a full lease for a quorum', async () => {
  const { world, a, job } = await threeWithJob();
  world.network.cut('a', 'b', 'c');
  const first = errorOf(job.call(a, due));
  await world.advance(0.9 * lease);
  expect(await isSettled(world, first)).toBe(false);
  const second = job.call(a, due + 0.9 * lease);
  expect(await world.run(first, lease / 2)).toMatchObject({ code: 'ERR_NO_QUORUM' });
  world.network.mend('a', 'b', 'c');
  expect(await world.run(second, lease)).toBe(true);
});

test('calls without a quorum do not pile up', async () => {
  const { world, a, job } = await threeWithJob();
  world.network.cut('a', 'b', 'c');
  let failed = 0;
  for (let second = 0; second < 60; second++) {
    job.call(a, due + 1_000 * second).catch(() => (failed += 1));
    await world.advance(1_000);
  }
  expect(failed).toBeGreaterThan(40);
});

test('a job warns once if its work starts more than a lease after the call', async () => {
  const { world, a, b, job } = await threeWithJob();
  const lock = await world.run(b.acquire('lockmesh:job:job'));
  const calls = [job.call(a, due - 1_000), job.call(a, due)];
  await world.advance(1.5 * lease);
  await world.run(Promise.all([lock.release(), ...calls]));
  expect(job.warningsOf('job-late')).toEqual([
    expect.stringContaining('15000 ms after it was triggered'),
  ]);
});

describe('many jobs that are due together', () => {
  const names = Array.from({ length: 300 }, (_, at) => `job ${at}`);

  test.each([[due], [undefined]])('run once each for the occurrence %j', async (fire) => {
    const { world, peers } = await threeWithJob();
    const frames = framesFrom(world, 'c');
    const calls = peers.flatMap((peer) =>
      names.map((name) => peer.singleton(name, () => name, fire ? byId : { per: 60_000 })(fire)),
    );
    const runs = (await world.run(Promise.all(calls), 100)).filter(Boolean);
    expect(runs.sort()).toEqual(names.toSorted());
    // A READ goes to two voters. Most losing calls do not need to send one.
    const reads = frames.flatMap(({ messages }) => messages.filter(({ type }) => type === 'read'));
    expect(reads.length / 2).toBeLessThan(0.7 * names.length);
  });

  test('are not skipped based on a local copy while a holder could undo its write', async () => {
    const { world, a, b } = await threeWithJob();
    const callAll = () =>
      names.slice(0, 20).map((name) => a.singleton(name, () => name, byId)(due));
    await world.run(Promise.all(callAll()), 100);
    const lock = await world.run(b.acquire('lockmesh:job:job 19'));
    const again = Promise.all(callAll());
    await world.advance(500);
    expect(await isSettled(world, again)).toBe(false);
    void lock.release();
    expect((await world.run(again)).filter(Boolean)).toEqual([]);
  });

  test('run if only one instance calls them, even while some are blocked by a holder', async () => {
    const { world, a, b } = await threeWithJob();
    await world.run(b.acquire(names.slice(0, 200).map((name) => `lockmesh:job:${name}`)));
    const calls = names.map((name) => a.singleton(name, () => name, byId)(due));
    expect(await world.run(Promise.all(calls.slice(200)), 350)).toEqual(names.slice(200));
  });
});

test('full voters reject a new job, and existing jobs keep running', async () => {
  const { world, a, peers, job } = await threeWithJob({ limits: { recordsMax: 4 } });
  await job.fire(peers, due);
  await world.run(a.singleton('second', () => {}, byId)(due));
  const error = await world.run(errorOf(a.singleton('third', () => {}, byId)(due)));
  expect(error).toMatchObject({ code: 'ERR_OVERLOADED', names: ['third'] });
  expect(String(error)).toContain('raise limits.recordsMax');
  expect(await job.fire(peers, due + 1_000)).toBe(1);
});

describe('a node-cron task that outlasts its lease', () => {
  const key = (second: number) => `x:${new Date(due + 1_000 * second).toISOString()}`;

  test('runs until onComplete, so a drain waits for each of its runs', async () => {
    const { world, a } = await threeWithJob();
    const coordinator = a.runCoordinator();
    for (const second of [1, 2]) await world.run(coordinator.shouldRun(key(second), 500), 1_000);
    const closed = a.close({ drain: 60_000 });
    await world.advance(1_000);
    coordinator.onComplete(key(2));
    expect(await isSettled(world, closed)).toBe(false);
    coordinator.onComplete(key(1));
    await world.run(closed);
  });

  test('holds only a few locks if it never completes, and a drain ends on time', async () => {
    const { world, a } = await threeWithJob();
    const coordinator = a.runCoordinator();
    for (let second = 0; second < 12; second++)
      await world.run(coordinator.shouldRun(key(second), 500));
    await world.advance(1_000);
    expect(a.status().held).toBe(10);
    await world.run(a.close({ drain: 1_000 }), 2_000);
  });
});

test('a drain waits for a call that is between two claims', async () => {
  const { world, a, b, job } = await threeWithJob();
  const calls = [job.call(a, due), job.call(b, due + 1_000)];
  const closed = b.close({ drain: 60_000 });
  expect(await world.run(Promise.all(calls))).toEqual([true, true]);
  await world.run(closed);
});

test('a draining peer runs an occurrence whose call started before the drain', async () => {
  const { world, a, job } = await threeWithJob();
  const call = job.call(a, due);
  const closed = a.close({ drain: 60_000 });
  expect(await world.run(call)).toBe(true);
  await world.run(closed);
});
