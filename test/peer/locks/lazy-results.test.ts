/** A callback that returns a lazy result has not done its work (rule 6.12). */

import { PassThrough, Readable } from 'node:stream';
import { describe, expect, test, vi } from 'vitest';
import { errorOf, warningsOf } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';

/** Has the members of an Observable in RxJS 6 and 7. */
class Observable {
  subscribe() {}
  pipe() {}
  forEach() {}
  '@@observable'() {}
}

class Subject extends Observable {
  next() {}
}

function* rows() {
  yield 1;
}

async function* chunks() {
  yield 1;
}

const calls = {
  withLock: (peer, work) => peer.withLock('x', work),
  'locks.request': (peer, work) => peer.locks.request('x', work),
  semaphore: (peer, work) => peer.semaphore('x', 2).request(work),
  runOnce: (peer, work) => peer.runOnce('x', work),
  singleton: (peer, work) => peer.singleton('x', work, { per: 60_000 })(),
  schedule: (peer, work) => peer.schedule('x', '0 3 * * *', work).run(),
  election: (peer, work) => peer.elect('x').run(work),
};

describe.each(Object.keys(calls))('%s', (kind) => {
  test.each([
    ['a generator', rows, /returned a generator.*"for await"/],
    ['an async generator', chunks, /returned a generator.*"for await"/],
    ['a promise of a generator', async () => chunks(), /returned a generator/],
    ['a mapped iterator', () => new Set([1]).values().map(String), /iterator helper.*toArray/],
    ['a filtered generator', () => rows().filter(Boolean), /returned an iterator helper/],
    ['an Observable', () => new Observable(), /returned an Observable.*lastValueFrom/],
  ])('rejects %s, aborts the signal and frees the lock', async (_what, create, message) => {
    const { world, peer } = await onePeer();
    const signals = [];
    const call = calls[kind](peer, ({ signal }) => signals.push(signal) && create());
    const error = await world.run(errorOf(call));
    await world.settle();
    expect(error).toBeInstanceOf(TypeError);
    expect(error.message).toMatch(message);
    expect(signals[0].reason.cause).toBe(error);
    expect(peer.status().held).toBe(0);
  });
});

test('a worker that is a generator function fails with a warning', async () => {
  const { world, peer } = await onePeer();
  const warnings = warningsOf(peer);
  peer.singleton('x', chunks, { per: 'always' });
  await world.advance(10);
  expect(warnings.map(({ message }) => message)).toEqual([
    expect.stringContaining('returned a generator'),
  ]);
});

test('an Observable that uses a polyfill of Symbol.observable is rejected', async ({
  onTestFinished,
}) => {
  const observable = Symbol('observable');
  Object.assign(Symbol, { observable });
  onTestFinished(() => void Reflect.deleteProperty(Symbol, 'observable'));
  const { world, peer } = await onePeer();
  const call = peer.withLock('x', () => ({ subscribe() {}, forEach() {}, [observable]() {} }));
  await expect(world.run(call)).rejects.toThrow('returned an Observable');
});

test.each([
  ['null', null],
  ['a generator function', chunks],
  ['an array iterator', [1].values()],
  ['a stream', Readable.from(chunks())],
  ['a web stream', new ReadableStream()],
  ['a client with subscribe and pipe', Object.assign(new PassThrough(), { subscribe() {} })],
  ['a Redux store', { subscribe() {}, dispatch() {}, '@@observable'() {} }],
  ['an observable collection', { subscribe() {}, forEach() {} }],
  ['a Subject', new Subject()],
  ['a connectable Observable', Object.assign(new Observable(), { connect() {} })],
])('withLock returns %s', async (_what, result) => {
  const { world, peer } = await onePeer();
  expect(await world.run(peer.withLock('x', () => result))).toBe(result);
});

test('the check runs no getter or proxy trap of the result', async () => {
  const { world, peer } = await onePeer();
  const trap = vi.fn(() => {
    throw new Error('Unknown property');
  });
  const withGetters = Object.defineProperties({}, { subscribe: { get: trap } });
  const proxy = new Proxy({}, { has: trap, getPrototypeOf: trap });
  for (const result of [withGetters, proxy]) {
    expect((await world.run(peer.withLock('x', () => result))) === result).toBe(true);
  }
  expect(trap).not.toHaveBeenCalled();
});

test('withLock returns an object that inherits from a proxy that throws', async () => {
  const { world, peer } = await onePeer();
  const has = (): never => {
    throw new Error('Unknown property');
  };
  const result = Object.create(new Proxy({}, { has }));
  expect((await world.run(peer.withLock('x', () => result))) === result).toBe(true);
});
