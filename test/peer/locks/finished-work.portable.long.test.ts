/** Which signals abort when their work returns or throws, and when (rule 15.25). */

import { describe, expect, test, vi } from 'vitest';
import { errorOf, gate, untilAborted, warningsOf } from '../../support/waiting.ts';
import { meshOfThree, onePeer } from '../../support/world.ts';

const failure = new Error('The gateway returned 502');

const abortError = (cause) =>
  Object.assign(new Error('Aborted', { cause }), { name: 'AbortError' });

/** Each function runs the work under the lock "x", or under the equivalent for its kind. */
const calls = {
  withLock: (peer, work) => peer.withLock('x', work),
  schedule: (peer, work) => peer.schedule('x', '0 3 * * *', work).run(),
  election: (peer, work) => peer.elect('x').run(work),
  always: (peer, work) => peer.singleton('x', work, { per: 'always' }),
  request: (peer, work) => peer.locks.request('x', work),
  semaphore: (peer, work) => peer.semaphore('x', 1).request(work),
  runOnce: (peer, work) => peer.runOnce('x', work),
  fire: (peer, work) => peer.singleton('x', work, { per: 60_000, overlap: true })(),
  namedFire: (peer, work) => peer.singleton('x', work, { per: 'id', remember: 10_000 })('today'),
  loneFire: (peer, work) => peer.singleton('x', work, { per: 60_000 })(),
};

const outcomes = {
  returns: async () => 'done',
  rejects: () => Promise.reject(failure),
  throws: () => {
    throw failure;
  },
};

describe.each(Object.keys(calls))('the work of %s', (kind) => {
  test.each([
    ['its own error', 1, () => failure],
    ['its own timeout', 1, () => abortError(new DOMException('Too slow', 'TimeoutError'))],
    ['the reason and its own error', 1, (reason) => new AggregateError([reason, failure])],
    ['the reason', 0, (reason) => reason],
    ['a wrapped reason', 0, (cause) => new Error('The query failed', { cause })],
    ['an AbortError', 0, () => abortError()],
    ['the error of axios', 0, () => Object.assign(new Error('canceled'), { code: 'ERR_CANCELED' })],
  ])('that throws %s after an abort logs %d warnings', async (_what, count, errorFor) => {
    const logger = { debug() {}, info() {}, warn: vi.fn(), error() {} };
    const { world, peer } = await onePeer({ logger });
    const work = async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      throw errorFor(signal.reason);
    };
    Promise.resolve(calls[kind](peer, work)).catch(() => {});
    await world.advance(10);
    await world.run(peer.close({ drain: 0 }), 10);
    const line = [
      expect.anything(),
      expect.stringContaining('failed after its signal was aborted'),
    ];
    expect(logger.warn.mock.calls).toEqual(Array(count).fill(line));
  });

  test('can detect a loss with a destructured throwIfLost before it yields', async () => {
    const { world, a } = await meshOfThree();
    const events = [];
    const work = ({ throwIfLost }) => {
      if (events.length > 0) return;
      try {
        throwIfLost();
        events.push('held');
        world.stall(60_000);
        throwIfLost();
      } catch (error) {
        events.push(error.code);
      }
    };
    Promise.resolve(calls[kind](a, work)).catch(() => {});
    await world.advance(10);
    expect(events).toEqual(['held', 'ERR_LOCK_LOST']);
  });

  test('receives { signal, token }', async () => {
    const { world, peer } = await onePeer();
    const received = new Promise((resolve) => {
      calls[kind](peer, ({ signal, token }) => resolve({ signal, token }));
    });
    expect(await world.run(received)).toEqual({
      signal: expect.any(AbortSignal),
      token: expect.any(Number),
    });
  });

  test.each(Object.keys(outcomes))('has the documented signal after it %s', async (outcome) => {
    const { world, peer } = await onePeer();
    const signals = [];
    const call = calls[kind](peer, ({ signal }) => {
      signals.push(signal);
      return outcomes[outcome]();
    });
    const result = await world.run(errorOf(Promise.resolve(call)));
    await world.settle();
    const hasFailed = outcome !== 'returns';
    const aborts = hasFailed || ['election', 'always'].includes(kind);
    const [{ aborted, reason }] = signals;
    expect(aborted).toBe(aborts);
    if (aborts) {
      const due = `x@${world.wallAtZero}`;
      const names = { semaphore: 'x#0', namedFire: 'x@today', fire: due, loneFire: due };
      const name = names[kind] ?? 'x';
      const verb = hasFailed ? 'threw an error' : 'returned';
      const message = `The work function for "${name}" ${verb}`;
      expect(reason).toMatchObject({ name: 'AbortError', message });
      expect(reason.cause).toBe(hasFailed ? failure : undefined);
    }
    if (kind !== 'always' && hasFailed) expect(result).toBe(failure);
    if (['withLock', 'election'].includes(kind) && !hasFailed) expect(result).toBe('done');
  });
});

describe.each(Object.keys(calls))('a failed %s', (kind) => {
  test('stops its other task before the lock is released', async () => {
    const { world, a } = await meshOfThree();
    const heldAtAbort = [];
    const { opened, open } = gate();
    const call = calls[kind](a, ({ signal }) => {
      signal.addEventListener('abort', () => heldAtAbort.push(a.status().held));
      return Promise.all([untilAborted(signal), opened.then(outcomes.throws)]);
    });
    void errorOf(Promise.resolve(call));
    await world.advance(10);
    const { held } = a.status();
    open();
    await world.advance(10);
    expect(held).toBeGreaterThan(0);
    expect([heldAtAbort, a.status().held]).toEqual([[held], 0]);
  });

  test('stops a task that checks its lock later', async () => {
    const { world, peer } = await onePeer();
    const locks = [];
    const call = calls[kind](peer, (lock) => locks.push(lock) && outcomes.throws());
    await world.run(errorOf(Promise.resolve(call)));
    await world.settle();
    expect(locks[0].throwIfLost).toThrow('threw an error');
    expect(locks[0].signal.reason.cause).toBe(failure);
  });

  test('keeps the reason of an earlier loss', async () => {
    const { world, a } = await meshOfThree({ lease: 1_000 });
    const signals = [];
    const call = calls[kind](a, async ({ signal }) => {
      signals.push(signal);
      await untilAborted(signal);
      throw failure;
    });
    void errorOf(Promise.resolve(call));
    await world.settle();
    world.network.cut('a', 'b', 'c');
    await world.advance(1_500);
    expect(signals[0].reason).toMatchObject({ code: 'ERR_LOCK_LOST' });
  });
});

test.each(['withLock', 'request', 'semaphore', 'runOnce'])(
  'the next caller of %s is not aborted by the failure of the previous one',
  async (kind) => {
    const { world, peer } = await onePeer();
    const failed = errorOf(calls[kind](peer, outcomes.rejects));
    const next = calls[kind](peer, ({ signal }) => signal.aborted);
    expect(await world.run(Promise.all([failed, next]))).toEqual([failure, false]);
  },
);

describe('overlapping runs of a singleton', () => {
  async function overlappingRuns() {
    const { world, a } = await meshOfThree({ lease: 1_000 });
    const runs = [];
    const work = (lock) =>
      new Promise((resolve, reject) => runs.push({ lock, signal: lock.signal, resolve, reject }));
    const fire = a.singleton('x', work, { per: 1_000, overlap: true });
    const start = async () => {
      const result = errorOf(fire());
      await world.advance(1_000);
      return { ...runs.pop(), result };
    };
    const both = [await start(), await start()];
    return { world, a, both, start };
  }

  test.each([0, 1])('abort only the run that throws (run %d)', async (index) => {
    const { world, both, start } = await overlappingRuns();
    const failed = both[index];
    const other = both[1 - index];
    failed.reject(failure);
    expect(await world.run(failed.result)).toBe(failure);
    expect(failed.lock.signal.reason.cause).toBe(failure);
    expect(failed.lock.throwIfLost).toThrow(failed.lock.signal.reason);
    for (const run of [other, await start()]) {
      expect(run.lock.held).toBe(true);
      expect(run.lock.throwIfLost).not.toThrow();
      run.resolve('done');
      expect(await world.run(run.result)).toBe('done');
      expect(run.lock.signal.aborted).toBe(false);
    }
  });

  test('all abort if their locks are lost, and each has a lost event', async () => {
    const { world, a, both } = await overlappingRuns();
    const lost = [];
    a.on('lost', (lock) => lost.push(lock));
    world.network.cut('a', 'b', 'c');
    await world.advance(1_500);
    const codes = both.map(({ signal }) => signal.reason.code);
    expect(codes).toEqual(['ERR_LOCK_LOST', 'ERR_LOCK_LOST']);
    expect(lost.map((lock) => both.findIndex((run) => run.lock === lock)).sort()).toEqual([0, 1]);
  });
});

test('an abort listener of a failed callback can request the same lock', async () => {
  const { world, peer } = await onePeer();
  const warnings = warningsOf(peer);
  let cleanup: unknown;
  const failed = peer.withLock('x', ({ signal }) => {
    signal.addEventListener('abort', () => {
      cleanup = peer.withLock('x', () => 'cleaned up');
    });
    throw failure;
  });
  await world.run(errorOf(failed));
  expect([await world.run(cleanup, 1_000), warnings]).toEqual(['cleaned up', []]);
});

test("a leader's only argument is a plain object with its signal and token", async () => {
  const { world, peer } = await onePeer();
  const election = peer.elect('x');
  const running = election.run((...received) => ({ received, token: election.current?.token }));
  const { received, token } = await world.run(running);
  expect(received).toStrictEqual([
    { signal: expect.any(AbortSignal), token, throwIfLost: expect.any(Function) },
  ]);
});
