/** `peer.withLock`, and the warning that `locks.request` gives instead of its validation. */

import { describe, expect, test } from 'vitest';
import { createPeer } from '../../../src/peer/index.ts';
import { errorOf, gate, untilAborted, warningsOf } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer } from '../../support/world.ts';

describe('withLock', () => {
  test.each([
    ['-1001234567890', ['-1001234567890'], 'exclusive'],
    [{ name: 'x', mode: 'shared' }, ['x'], 'shared'],
    [['x', { name: 'y', mode: 'shared' }], ['x', 'y'], 'exclusive'],
  ])('holds %j while the work runs, and then releases it', async (request, names, mode) => {
    const { world, a, b } = await meshOfThree();
    const { withLock } = a;
    const result = withLock(request, async (lock) => {
      return [lock.names, lock.mode, await b.tryAcquire(names.at(-1))];
    });
    expect(await world.run(result)).toEqual([names, mode, null]);
    expect(await world.run(b.tryAcquire(names))).not.toBeNull();
  });

  test.each([
    ['', undefined],
    [[], undefined],
    [7, undefined],
    ['x', null],
    ['x', { timeOut: 5 }],
    ['x', { ifAvailable: true }],
    ['x', { timeout: '5' }],
    ['x', { holding: 'y' }],
    ['x', { steal: true }],
  ])('rejects %j with %j as acquire does', async (names, options) => {
    const { peer } = await onePeer();
    const expected = await errorOf(peer.acquire(names, options));
    expect(expected).toBeInstanceOf(TypeError);
    expect(await errorOf(peer.withLock(names, expect.unreachable, options))).toEqual(expected);
  });

  test('rejects work that is not a function, and explains swapped arguments', async () => {
    const { peer } = await onePeer();
    await expect(peer.withLock('x')).rejects.toThrow(/must be a function, received undefined$/);
    await expect(peer.withLock('x', { timeout: 5 }, () => {})).rejects.toThrow(
      'Pass the options last: withLock(names, work, options)',
    );
  });

  test('does not run the work after a timeout or an abort', async () => {
    const { world, a, b } = await meshOfThree();
    await world.run(b.acquire('x'));
    const controller = new AbortController();
    const calls = [{ timeout: 0 }, { timeout: 100 }, { signal: controller.signal }].map((options) =>
      errorOf(a.withLock('x', expect.unreachable, options)),
    );
    controller.abort('gave up');
    const timeout = { code: 'ERR_LOCK_TIMEOUT' };
    expect(await world.run(Promise.all(calls), 100)).toMatchObject([timeout, timeout, 'gave up']);
  });

  test('rejects as soon as its lock is stolen, even if the work continues', async () => {
    const { world, a, b } = await meshOfThree({ allowSteal: true });
    const first = errorOf(a.withLock('x', () => gate().opened));
    await world.settle();
    expect(await world.run(b.withLock('x', () => 'stolen', { steal: true }))).toBe('stolen');
    expect(await world.run(first)).toMatchObject({ code: 'ERR_LOCK_STOLEN' });
  });

  test('takes part in deadlock detection', async () => {
    const { world, a, b } = await meshOfThree({ lease: 1_000 });
    const { opened, open } = gate();
    const cross = (peer, outer, inner) =>
      peer
        .withLock(outer, () => opened.then(() => peer.withLock(inner, () => 'done')))
        .catch(({ code }) => code);
    const both = Promise.all([cross(a, 'x', 'y'), cross(b, 'y', 'x')]);
    await world.settle();
    open();
    expect((await world.run(both, 5_000)).toSorted()).toEqual(['ERR_DEADLOCK', 'done']);
  });

  test('names the call site of a reentrant call', async () => {
    const { world, peer } = await onePeer({ lease: 1_000 });
    const warnings = warningsOf(peer);
    const nested = errorOf(peer.withLock('x', () => peer.withLock('x', () => {})));
    expect(await world.run(nested, 3_000)).toMatchObject({ code: 'ERR_REENTRANT' });
    expect(warnings[0]?.message).toMatch(/was requested at \S*with-lock\.test\.ts/);
  });

  test('is awaited by a drain, which admits only its nested calls', async () => {
    const { world, peer } = await onePeer();
    const { opened, open } = gate();
    const result = peer.withLock('x', () => opened.then(() => peer.withLock('y', () => 'nested')));
    await world.settle();
    const closed = peer.close({ drain: 10_000 });
    await expect(peer.withLock('z', () => {})).rejects.toMatchObject({ code: 'ERR_PEER_CLOSED' });
    expect(await isSettled(world, closed)).toBe(false);
    open();
    expect(await world.run(Promise.all([result, closed]))).toEqual(['nested', undefined]);
  });

  test('causes no unhandled rejection if the application closes the peer', async () => {
    const { world, peer } = await onePeer();
    const signals = [];
    void peer.withLock('x', ({ signal }) => signals.push(signal) && untilAborted(signal));
    await world.settle();
    await world.run(peer.close());
    expect(signals[0].reason).toMatchObject({ code: 'ERR_PEER_CLOSED' });
  });
});

describe('an unknown option', () => {
  test.each([
    ['timeOut', 'timeout'],
    ['acquireTimeout', 'timeout'],
    ['maxWait', 'timeout'],
    ['ttl', 'maxHold'],
    ['lockTimeout', 'timeout'],
    ['duration', 'maxHold'],
    ['holdTimeout', 'maxHold'],
    ['maxhold', 'maxHold'],
    ['abortSignal', 'signal'],
  ])('%s is reported once by locks.request, which suggests %s', async (option, meant) => {
    const { world, peer } = await onePeer();
    const warnings = warningsOf(peer);
    for (const name of ['x', 'y']) {
      expect(await world.run(peer.locks.request(name, { [option]: 5 }, () => 'ran'))).toBe('ran');
    }
    const hint = `"${option}". Did you mean ${meant}?`;
    expect(warnings).toEqual([{ type: 'unknown-option', message: expect.stringContaining(hint) }]);
    await expect(peer.withLock('x', () => {}, { [option]: 5 })).rejects.toThrow(hint);
  });

  test('is reported to a script that closes its peer within the first turn', async () => {
    const peer = await createPeer({ logger: false });
    const warnings = warningsOf(peer);
    await peer.locks.request('x', { ttl: 5 }, () => {});
    await peer.close();
    expect(warnings).toMatchObject([{ type: 'unknown-option' }]);
  });

  test('is not confused with any valid option', async () => {
    const { world, peer } = await onePeer();
    const warnings = warningsOf(peer);
    const options = { holding: [], ifAvailable: false, linger: 0, maxHold: 9, mode: 'shared' };
    const more = { signal: undefined, steal: false, timeout: 9 };
    await world.run(peer.locks.request('x', { ...options, ...more }, () => {}));
    expect(warnings).toEqual([]);
  });

  test('cannot flood the log if a program generates option names', async () => {
    const { world, peer } = await onePeer();
    const warnings = warningsOf(peer);
    const options = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`key${at}`, at]));
    await world.run(peer.locks.request('x', options, () => {}));
    expect(warnings).toHaveLength(100);
  });
});
