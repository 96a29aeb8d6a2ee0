/** A program can use a recorded peer, and its locks, in place of the real ones. */

import { expect, test, vi } from 'vitest';
import { LockLostError } from '../../../src/peer/index.ts';
import { checkHistory, HistoryRecorder, recordPeer } from '../../../src/sim/index.ts';
import { meshOfThree } from '../../support/world.ts';

async function recordedMesh() {
  const mesh = await meshOfThree();
  let moment = 0;
  const recorder = new HistoryRecorder({ now: () => ++moment });
  return { ...mesh, recorder, recorded: recordPeer(mesh.a, recorder) };
}

test('tryAcquireAny records the name that it acquired, or a busy result', async () => {
  const { world, b, recorded, recorder } = await recordedMesh();
  await world.run(recordPeer(b, recorder).acquire('x'));
  expect((await world.run(recorded.tryAcquireAny(['x', 'y'])))?.name).toBe('y');
  expect(await world.run(recorded.tryAcquireAny(['x', 'y']))).toBeNull();
  expect(linesOf(recorder)).toEqual(['acquire x ok', 'try y ok', 'try x busy', 'try y busy']);
  expect(checkHistory(recorder.operations, { model: 'fenced', strict: true }).verdict).toBe('ok');
});

test.each([
  ['withLock', (peer, work) => peer.withLock(['x', 'y'], work)],
  ['locks.request', (peer, work) => peer.locks.request('x', work)],
  ['a semaphore', (peer, work) => peer.semaphore('x', 1).request(work)],
])('%s records a release, and aborts the signal of failed work first', async (_kind, call) => {
  const { world, a, recorded, recorder } = await recordedMesh();
  expect(await world.run(call(recorded, () => 'done'))).toBe('done');
  const heldAtAbort: number[] = [];
  const failed = call(recorded, ({ signal }) => {
    signal.addEventListener('abort', () => heldAtAbort.push(a.status().held));
    throw new TypeError('The work fails');
  });
  await expect(world.run(failed)).rejects.toThrow('The work fails');
  expect(heldAtAbort).toEqual([1]);
  const results = recorder.operations.map(({ op, result }) => `${op} ${result}`);
  expect(results).toEqual(['acquire ok', 'release ok', 'acquire ok', 'release ok']);
  expect(checkHistory(recorder.operations, { strict: true }).verdict).toBe('ok');
});

test('tryAcquire on a semaphore records its permit, or a busy result', async () => {
  const { world, recorded, recorder } = await recordedMesh();
  const pool = recorded.semaphore('pool', 1);
  const permit = await world.run(pool.tryAcquire());
  expect(permit?.slot).toBe(0);
  expect(await world.run(pool.tryAcquire())).toBeNull();
  await world.run(permit?.release());
  expect(linesOf(recorder)).toEqual(['try pool#0 ok', 'try pool#0 busy', 'release pool#0 ok']);
});

test.each([
  [1, 'ok'],
  [2, 'illegal'],
])('three permits in each of %d meshes are %s as semaphore:3', async (meshCount, verdict) => {
  const { world, a, recorder } = await recordedMesh();
  const meshes = [{ world, a }, await meshOfThree()].slice(0, meshCount);
  for (const mesh of meshes) {
    for (const name of ['smtp', 'smtp#1']) {
      const pool = recordPeer(mesh.a, recorder).semaphore(name, 3);
      await mesh.world.run(Promise.all([pool.acquire(), pool.acquire(), pool.acquire()]));
      expect(await mesh.world.run(pool.tryAcquire())).toBeNull();
    }
  }
  for (const strict of [false, true]) {
    const options = { model: 'semaphore:3', strict } as const;
    expect(checkHistory(recorder.operations, options).verdict).toBe(verdict);
  }
});

/** Records `permits` permits of `smtp`, and a lock for each name, which are all held at once. */
async function historyOf(permits: number, names: string[] = []) {
  const { world, recorded, recorder } = await recordedMesh();
  const pool = recorded.semaphore('smtp', permits);
  for (let count = 0; count < permits; count++) await world.run(pool.acquire());
  for (const name of names) await world.run(recorded.acquire(name));
  return recorder.operations;
}

test.each([
  ['have numbered names', ['order#1', 'order#2', 'order#3', 'order#4']],
  ["have the semaphore's name", ['smtp']],
])('locks that %s do not count as permits', async (_, names) => {
  expect(checkHistory(await historyOf(3, names), { model: 'semaphore:3' }).verdict).toBe('ok');
});

test('a semaphore with four permits is illegal as semaphore:3', async () => {
  expect(checkHistory(await historyOf(4), { model: 'semaphore:3' }).verdict).toBe('illegal');
});

test('a recorded lock exposes the properties, signal and loss of the real lock', async () => {
  const { world, a, recorded } = await recordedMesh();
  const acquire = vi.spyOn(a, 'acquire');
  const lock = await world.run(recorded.acquire('x'));
  const real = await acquire.mock.results[0]?.value;
  for (const key of ['acquiredAt', 'contended', 'deadline', 'signal', 'token'] as const) {
    expect(lock[key], key).toBe(real[key]);
  }
  expect(() => lock.throwIfLost()).not.toThrow();
  world.network.cut('a', 'b', 'c');
  await world.advance(10_000);
  expect(() => lock.throwIfLost()).toThrow(LockLostError);
});

test.each(['page', 'query', 'ready', 'runCoordinator', 'schedule', 'setSecureContext'] as const)(
  '%s is forwarded to the real peer',
  async (method) => {
    const { a, recorded } = await recordedMesh();
    const result = method === 'setSecureContext' ? undefined : Symbol('result');
    const real = vi.spyOn(a, method).mockReturnValue(result as never);
    expect(Reflect.apply(recorded[method], recorded, ['argument'])).toBe(result);
    expect(real).toHaveBeenCalledExactlyOnceWith('argument');
  },
);

test('a recorded peer has the url of the real peer, and closes it when disposed', async () => {
  const { world, a, recorded } = await recordedMesh();
  expect(recorded.url).toBe(a.url);
  await world.run(recorded[Symbol.asyncDispose]());
  expect(a.status().state).toBe('closed');
});

function linesOf({ operations }: HistoryRecorder): string[] {
  return operations.map(
    ({ op, names, result }) =>
      `${op} ${names.map((it) => (typeof it === 'string' ? it : it.name))} ${result}`,
  );
}
