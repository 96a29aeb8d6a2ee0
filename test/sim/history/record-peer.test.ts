/** A recorded peer behaves like the real peer, and its history is accurate. */

import { expect, test } from 'vitest';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { checkHistory, HistoryError, HistoryRecorder, recordPeer } from '../../../src/sim/index.ts';
import type { Sim } from '../../../src/sim/scenario/sim.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

type Scene = { a: Peer; b: Peer; sim: Sim; recorder: HistoryRecorder };

/** Runs a scenario, checks the verdict, and returns the history as one line. */
async function record(verdict: string, scenario: (scene: Scene) => Promise<void>): Promise<string> {
  let moment = 0;
  const recorder = new HistoryRecorder({ now: () => ++moment });
  await runSim({}, (sim) => {
    const wrap = (id: string): Peer => recordPeer(sim.node(id).peer, recorder);
    return scenario({ a: wrap('a'), b: wrap('b'), sim, recorder });
  });
  const { operations } = recorder;
  const model = 'shared-fenced';
  expect(checkHistory(operations, { model, strict: true })).toMatchObject({ verdict });
  return operations.map(({ client, op, result }) => `${client} ${op} ${result}`).join(', ');
}

test('records grants, failed attempts, reads of held, and only the first release', async () => {
  const history = await record('ok', async ({ a, b }) => {
    const lock = await a.acquire('x');
    expect(await b.tryAcquire('x')).toBeNull();
    await expect(b.acquire('x', { timeout: 20 })).rejects.toThrow('x');
    expect(lock.held).toBe(true);
    await lock.release();
    await lock.release();
  });
  expect(history).toBe('a acquire ok, b try busy, b acquire timeout, a look held, a release ok');
});

test('forwards the closing signal of its peer', async () => {
  await record('ok', async ({ a, b, sim }) => {
    await sim.node('a').stop({ drain: 100 });
    expect([a.closing.aborted, b.closing.aborted]).toEqual([true, false]);
  });
});

test('locks.request accepts the same options as on the real peer', async () => {
  await record('ok', async ({ a }) => {
    await using held = await a.acquire('first');
    for (const options of [undefined, null, { holding: [held] }]) {
      expect(await a.locks.request('x', options as object, (lock) => lock?.name)).toBe('x');
    }
  });
});

test('acquireAny and runOnce accept recorded locks in the holding option', async () => {
  await record('ok', async ({ a }) => {
    await using held = await a.acquire('first');
    await using lock = await a.acquireAny(['first', 'x'], { holding: [held] });
    expect(lock.name).toBe('x');
    expect(await a.runOnce('y', () => 1, { holding: [held] })).toBe(1);
  });
});

test('records calls with callbacks, and omits invalid calls', async () => {
  const history = await record('ok', async ({ a }) => {
    expect(await a.locks.request('x', (lock) => lock.name)).toBe('x');
    await expect(a.acquire('')).rejects.toThrow(TypeError);
    const failing = a.locks.request('y', { mode: 'shared' }, () =>
      Promise.reject(new Error('mine')),
    );
    await expect(failing).rejects.toThrow('mine');
  });
  expect(history).toBe('a acquire ok, a release ok, a acquire ok, a release ok');
});

test('records only the granted permit of a semaphore, and its loss', async () => {
  const history = await record('ok', async ({ a }) => {
    const pool = a.semaphore('gpu', 2);
    expect(await pool.request(({ slot }) => slot, { timeout: 1_000 })).toBeLessThan(2);
    const lost = pool.request(() => new Promise(() => {}), { maxHold: 50 });
    await expect(lost).rejects.toMatchObject({ code: 'ERR_LOCK_LOST' });
  });
  expect(history).toBe('a acquire ok, a release ok, a acquire ok, a lost ok');
});

test('records one downgrade, and checks the holder when another lock is granted', async () => {
  const history = await record('ok', async ({ a, b }) => {
    const lock = await a.acquire('x');
    await lock.downgrade();
    await lock.downgrade();
    await b.acquire('x', { mode: 'shared' });
  });
  expect(history).toBe('a acquire ok, a downgrade ok, b acquire ok, a look held');
});

test('records a loss, and nothing after it', async () => {
  const history = await record('ok', async ({ a, b, sim }) => {
    const lock = await a.acquire('x');
    sim.partition([['a']]);
    await b.acquire('x');
    await expect(lock.downgrade()).rejects.toMatchObject({ code: 'ERR_LOCK_LOST' });
  });
  expect(history).toBe('a acquire ok, b acquire ok, a lost ok');
});

test('records the locks of a crashed process as lost at an unknown time', async () => {
  const history = await record('ok', async ({ a, b, sim, recorder }) => {
    await a.acquire('x');
    sim.node('a').crash();
    recorder.died('a');
    await b.acquire('x');
  });
  expect(history).toBe('a acquire ok, a lost unknown, b acquire ok');
});

test('exposes a second holder', async () => {
  const history = await record('illegal', async ({ a, sim, recorder }) => {
    await a.acquire('x');
    const { peer } = sim.node('b');
    const broken: Peer = Object.create(peer, { acquire: { value: () => peer.acquire('y') } });
    await recordPeer(broken, recorder, { client: 'broken' }).acquire('x');
  });
  expect(history).toBe('a acquire ok, broken acquire ok');
});

test.each([undefined, null, {}, { now: 5 }])('a recorder with %j requires a clock', (options) => {
  const create = () => new HistoryRecorder(options as never);
  expect(create).toThrow(HistoryError);
  expect(create).toThrow('now must be a function');
});

test.each(['grant', 'release'])('a pause just before recording a %s is legal', async (step) => {
  let moment = 0;
  let isHeld = true;
  let pausesAfterLook = false;
  const recorder = new HistoryRecorder({ now: () => ++moment });
  const pause = (): void => {
    isHeld = false;
    recorder.call({ client: 'b', op: 'acquire', names: ['x'] }).answer('ok', 2);
  };
  const own = {
    ...{ names: ['x'], token: 1, signal: new AbortController().signal, release: () => {} },
    get held(): boolean {
      const wasHeld = isHeld;
      if (pausesAfterLook) pause();
      return wasHeld;
    },
  };
  const peer = { id: 'a', acquire: async () => own } as unknown as Peer;
  const acquired = recordPeer(peer, recorder).acquire('x');
  if (step === 'grant') pause();
  const lock = await acquired;
  pausesAfterLook = step === 'release';
  await lock.release();
  expect(checkHistory(recorder.operations).verdict).toBe('ok');
});

test('a repeated name is recorded once, as the peer locks it', async () => {
  await record('ok', async ({ a, recorder }) => {
    await a.withLock(['x', { name: 'x' }], () => {});
    expect(recorder.operations[0].names).toEqual(['x']);
  });
});

test('a reader that is nested in a downgraded lock is legal', async () => {
  await record('ok', async ({ a, b, sim }) => {
    let next: Promise<void> | undefined;
    await a.withLock('x', async (lock) => {
      next = b.withLock('x', () => {});
      await sim.sleep(50);
      await lock.downgrade();
      expect(await a.withLock('x', ({ token }) => token, { mode: 'shared' })).toBe(lock.token);
    });
    await next;
  });
});
