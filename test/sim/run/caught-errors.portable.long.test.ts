/** The errors that a real peer only logs must not hide a failed test. */

import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { HistoryRecorder, recordPeer, type SimProcess } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

type Place = (process: SimProcess, fail: () => void) => unknown;

/** Runs a program whose node loses its locks, and then stops. */
function play(place: Place, fail: () => void): Promise<unknown> {
  return runSim({ peer: { lease: 1_000 } }, async (sim) => {
    await sim.node('a').peer.acquire('x');
    void sim.node('a').run((process) => place(process, fail));
    await sim.sleep(100);
    sim.partition([['a']]);
    await sim.sleep(3_000);
    await sim.node('a').stop();
  });
}

const cause = new Error('broken');
function throwCause(): never {
  throw cause;
}

test.each<[string, Place]>([
  ['a peer', ({ peer }, fail) => peer.on('lost', fail)],
  ['a peer, after a wait', ({ peer, sleep }, fail) => peer.once('lost', () => sleep(5).then(fail))],
  ['a peer that closes', ({ peer }, fail) => peer.on('close', async () => fail())],
  [
    'an election',
    ({ peer }, fail) =>
      peer
        .elect('e')
        .on('change', fail)
        .run(() => {}),
  ],
  [
    'a recorded peer',
    ({ now, peer }, fail) => recordPeer(peer, new HistoryRecorder({ now })).on('lost', fail),
  ],
])('an error in a listener of %s fails the run', async (_, place) => {
  await expect(play(place, throwCause)).rejects.toMatchObject({ cause, source: 'node a' });
});

test.each<[string, Place]>([
  ['a singleton', ({ peer }, fail) => peer.singleton('s', fail, { per: 'always' })],
  [
    'a callback that has lost its lock',
    ({ peer, sleep }, fail) =>
      peer.locks.request('y', () => sleep(2_000).then(fail)).catch(() => {}),
  ],
  [
    'a former leader',
    ({ peer, sleep }, fail) => peer.elect('e').run(() => sleep(2_000).then(fail)),
  ],
])('only an assertion in %s fails the run', async (_, place) => {
  await play(place, throwCause);
  await expect(play(place, () => assert.fail('untrue'))).rejects.toThrow('untrue');
  await expect(play(place, () => expect(1).toBe(2))).rejects.toThrow('expected 1 to be 2');
});

test('an assertion in a logger fails the run', async () => {
  const fail = (): never => assert.fail('untrue');
  const logger = { debug: fail, error: fail, info: fail, warn: fail };
  await expect(runSim({ peer: { logger } }, () => {})).rejects.toThrow('untrue');
});

test('a stop may abort the pending calls of a listener without failing the run', async () => {
  const place: Place = ({ peer, signal, sleep }) => {
    peer.on('lost', () => sleep(60_000, { signal }));
    peer.on('close', () => peer.acquire('x'));
  };
  await expect(play(place, throwCause)).resolves.toMatchObject({ seeds: 1 });
});

test.each(['lock', 'stop', 'timeout', 'async', 'microtask'] as const)(
  'an uncaught exception fails the run: %s',
  async (place) => {
    const cause = new Error('Wrong');
    const fail = (): never => {
      throw cause;
    };
    const run = runSim({ seeds: 1, nodes: 1 }, async (sim) => {
      await sim.node('a').run(async ({ peer, signal }) => {
        if (place === 'lock') (await peer.acquire('x')).signal.addEventListener('abort', fail);
        if (place === 'stop') signal.addEventListener('abort', fail);
        if (place === 'timeout') AbortSignal.timeout(5).addEventListener('abort', fail);
        if (place === 'async') signal.addEventListener('abort', async () => fail());
        if (place === 'microtask') queueMicrotask(fail);
      });
      await sim.sleep(10);
      await sim.node('a').stop();
    });
    await expect(run).rejects.toMatchObject({ source: 'node a', cause });
  },
);

test("only an assertion in a program's request fails the run despite a catch", async () => {
  const place: Place = ({ request }, fail) => request(fail).catch(() => {});
  await play(place, throwCause);
  await expect(play(place, () => assert.fail('untrue'))).rejects.toThrow('untrue');
  await expect(play(place, () => expect(1).toBe(2))).rejects.toThrow('expected 1 to be 2');
});
