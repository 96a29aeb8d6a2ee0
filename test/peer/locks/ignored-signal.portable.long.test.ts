/** If work keeps running after its signal has aborted, the peer waits for it and warns. */

import { describe, expect, test } from 'vitest';
import type { LeaderCallback } from '../../../src/peer/api/election.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { Collector } from '../../../src/peer/runtime/runtime.ts';
import { errorOf, gate, untilAborted, warningsOf } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer } from '../../support/world.ts';

const forEver = (): Promise<never> => new Promise(() => {});

/** Each function starts the work, and returns a function that stops it. */
const starts = {
  election: (peer: Peer, work: LeaderCallback<unknown>) => {
    const election = peer.elect('x');
    void election.run(work);
    return () => election.close();
  },
  singleton: (peer: Peer, work: LeaderCallback<unknown>) => {
    const singleton = peer.singleton('x', work, { per: 'always' });
    return () => singleton.stop();
  },
};

function ignoredBy(peer: Peer): () => string[] {
  const all = warningsOf(peer);
  return () => all.filter(({ type }) => type === 'ignored-signal').map(({ message }) => message);
}

describe.each(['election', 'singleton'] as const)('the work of the %s', (kind) => {
  const start = starts[kind];

  test('that ignores a lost lock is reported, after the loss', async () => {
    const lines: string[] = [];
    const warn = (_: object, line: string): void => void lines.push(line);
    const logger = { debug() {}, info() {}, warn, error() {} };
    const { world, a } = await meshOfThree({ lease: 1_000, logger });
    start(a, forEver);
    await world.settle();
    world.network.cut('a', 'b', 'c');
    await world.advance(2_500);
    expect(lines.filter((line) => line.includes('"x"'))).toEqual([
      expect.stringMatching(
        `^This peer is no longer the leader for the ${kind} "x". .*too few voters`,
      ),
      expect.stringMatching(
        `^The work function of the ${kind} "x" .* 1 s .*too few voters.*cannot become the leader`,
      ),
    ]);
  });

  test('that blocks a stop is reported at long intervals until it settles', async () => {
    const { world, peer } = await onePeer();
    const ignored = ignoredBy(peer);
    const { opened, open } = gate();
    const stop = start(peer, () => opened);
    await world.settle();
    const stopped = stop();
    await world.advance(999);
    expect(ignored()).toEqual([]);
    await world.advance(1);
    expect(ignored()).toEqual([expect.stringContaining('no other peer can become the leader')]);
    await world.advance(600_000);
    expect([ignored().length, await isSettled(world, stopped)]).toEqual([2, false]);
    open();
    await world.run(stopped, 100_000);
    expect(ignored()).toHaveLength(2);
  });

  test('that obeys its signal is not reported', async () => {
    const { world, peer } = await onePeer();
    const ignored = ignoredBy(peer);
    const stop = start(peer, ({ signal }) => untilAborted(signal));
    await world.settle();
    await world.run(stop(), 5_000);
    expect(ignored()).toEqual([]);
  });

  test.each([20_000, Infinity])(
    'that finishes within a drain of %d is not reported',
    async (drain) => {
      const { world, peer } = await onePeer();
      const ignored = ignoredBy(peer);
      const { opened, open } = gate();
      const stop = start(peer, () => opened);
      await world.settle();
      void stop();
      const closed = peer.close({ drain });
      await world.advance(19_999);
      open();
      await world.run(closed);
      expect([ignored(), world.timers.size]).toEqual([[], 0]);
    },
  );

  test('that outlasts a drain is reported', async () => {
    const { world, peer } = await onePeer();
    const ignored = ignoredBy(peer);
    start(peer, forEver);
    await world.settle();
    await world.run(peer.close({ drain: 20_000 }), 21_000);
    expect(ignored()).toEqual([expect.stringContaining('Closing without releasing "x"')]);
  });

  test('that loses its lock is logged and emitted with a type', async () => {
    const logged: object[] = [];
    const logger = { debug() {}, info() {}, warn: (fields) => logged.push(fields), error() {} };
    const { world, a } = await meshOfThree({ lease: 1_000, logger });
    const warnings = warningsOf(a);
    start(a, ({ signal }) => untilAborted(signal));
    await world.settle();
    world.network.cut('a', 'b', 'c');
    await world.advance(1_500);
    expect(logged).toMatchObject([{ type: 'lost-leadership' }]);
    expect(warnings).toMatchObject([{ type: 'lost-leadership', cause: { reason: 'lease' } }]);
  });

  test('that blocks an endless drain is reported', async () => {
    const { world, peer } = await onePeer();
    const ignored = ignoredBy(peer);
    const { opened, open } = gate();
    start(peer, () => opened);
    await world.settle();
    const closed = peer.close({ drain: Infinity });
    await world.advance(600_000);
    expect(ignored()).toEqual([expect.stringContaining('the peer was closed')]);
    open();
    await world.run(closed);
    expect(world.timers.size).toBe(0);
  });

  test.each([0, 2_000])('that hangs leaves no timer after a close with drain %i', async (drain) => {
    const { world, peer } = await onePeer();
    const stop = start(peer, forEver);
    await world.settle();
    void stop();
    await world.run(peer.close({ drain }), 4_000);
    await world.settle();
    expect(world.timers.size).toBe(0);
  });
});

test('work that blocks resign() is reported with the reason and the fix', async () => {
  const { world, peer } = await onePeer();
  const ignored = ignoredBy(peer);
  const election = peer.elect('x');
  void election.run(forEver);
  await world.settle();
  void election.resign();
  await world.advance(1_000);
  expect(ignored()).toEqual([
    'The work function of the election "x" is still running 1 s after its signal was aborted ' +
      '(Resigned from "x"). Until the function returns, this peer cannot become the leader ' +
      "again, and the election's current run() call and any outside call to resign() or close() " +
      'will hang. This peer still holds the lock, ' +
      'so no other peer can become the leader. To make the function return promptly, pass the ' +
      'signal to every call it awaits. To recover now, restart this process.',
  ]);
});

test("the timer that repeats the warning does not keep an open peer's process alive", async () => {
  const repeats: (() => void)[] = [];
  const collector: Collector = {
    watch: (target) => () => target,
    repeat(_, callback) {
      repeats.push(callback);
      return { cancel() {} };
    },
  };
  const { world, peer } = await onePeer({}, { collector });
  const ignored = ignoredBy(peer);
  const stop = starts.election(peer, forEver);
  await world.settle();
  void stop();
  await world.advance(100_000);
  expect([ignored().length, world.timers.size]).toEqual([1, 0]);
  repeats.at(-1)?.();
  expect(ignored()).toHaveLength(2);
});

test.each([
  [
    'a job',
    (peer: Peer, work: () => unknown) => peer.singleton('x', work, { per: 1_000, overlap: true })(),
  ],
  ['runOnce', (peer: Peer, work: () => unknown) => peer.runOnce('x', work)],
])('later calls do not wait for %s that ignores a lost lock', async (_, call) => {
  const { world, a } = await meshOfThree({ lease: 1_000 });
  const first = errorOf(call(a, forEver));
  await world.settle();
  world.network.cut('a', 'b', 'c');
  expect(await world.run(first, 1_500)).toMatchObject({ code: 'ERR_LOCK_LOST' });
  world.network.mend('a', 'b', 'c');
  await world.run(a.ready(), 5_000);
  const second = call(a, () => 'ran');
  expect(await world.run(second, 2_000)).toBe('ran');
});
