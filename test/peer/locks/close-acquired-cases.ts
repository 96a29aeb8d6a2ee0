/**
 * `close()` treats a lock from `acquire` like a callback's, whose work ends with `release()`. The
 * cases do not use Vitest, so that the mutation runner can run them too.
 */

import { deepStrictEqual, match, ok } from 'node:assert';
import { PeerClosedError } from '../../../src/peer/api/errors.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { failureIn } from '../../search/mutation/search.ts';
import { warningsOf } from '../../support/waiting.ts';
import { isSettled, meshOfThree, onePeer } from '../../support/world.ts';

type Acquire = (peer: Peer) => Promise<Pick<Lock, 'held' | 'release' | 'signal'>>;

const acquireLock: Acquire = (peer) => peer.acquire('x');
const acquirePermit: Acquire = (peer) => peer.semaphore('x', 1).acquire();

export const closeAcquiredCases: Readonly<Record<string, () => Promise<void>>> = {
  'close() waits for the release of a lock': () => waitsForRelease(acquireLock),
  'close() waits for the release of a permit': () => waitsForRelease(acquirePermit),
  'close() leaves an unreleased lock to its lease': () => leavesToLease(acquireLock),
  'close() leaves an unreleased permit to its lease': () => leavesToLease(acquirePermit),

  async 'an abort listener that releases its lock ends the wait of close()'() {
    const { world, a, b } = await meshOfThree();
    const warnings = warningsOf(a);
    const lock = await world.run(a.acquire('x'));
    lock.signal.addEventListener('abort', () => void lock.release());
    await world.run(Promise.all([b.acquire('x'), a.close()]));
    deepStrictEqual(warnings, []);
  },

  async 'releasing one lock twice frees no other lock during close()'() {
    const { world, a, b } = await meshOfThree();
    const [x] = await world.run(Promise.all([a.acquire('x'), a.acquire('y')]));
    const closed = a.close();
    await world.run(Promise.all([x.release(), x.release()]));
    ok(await world.run(b.tryAcquire('x')));
    deepStrictEqual(await world.run(b.tryAcquire('y')), null);
    deepStrictEqual(await isSettled(world, closed), false);
  },

  async 'a standalone peer does not wait for a release'() {
    const { world, peer } = await onePeer();
    const warnings = warningsOf(peer);
    const locks = [await acquireLock(peer), await peer.semaphore('pool', 1).acquire()];
    await world.run(peer.close());
    for (const { signal } of locks) ok(signal.reason instanceof PeerClosedError);
    deepStrictEqual(warnings, []);
  },
};

export const failureOf: ReturnType<typeof failureIn> = failureIn(closeAcquiredCases);

async function waitsForRelease(acquire: Acquire): Promise<void> {
  const { world, a, b } = await meshOfThree();
  const warnings = warningsOf(a);
  const lock = await world.run(acquire(a));
  const next = acquire(b);
  const closed = a.close();
  ok(lock.signal.reason instanceof PeerClosedError && !lock.held);
  await world.advance(999);
  deepStrictEqual(await isSettled(world, Promise.race([closed, next])), false);
  await world.run(Promise.all([lock.release(), closed, next]));
  deepStrictEqual(warnings, []);
}

async function leavesToLease(acquire: Acquire): Promise<void> {
  const { world, a, b } = await meshOfThree({ lease: 10_000 });
  const warnings = warningsOf(a);
  const lock = await world.run(acquire(a));
  const next = acquire(b);
  await world.run(a.close(), 1_000);
  deepStrictEqual(
    warnings.map(({ type }) => type),
    ['ignored-signal'],
  );
  match(warnings[0]?.message ?? '', /^Closing without releasing .*x.*release each lock from acq/);
  await world.run(lock.release());
  await world.advance(8_000);
  deepStrictEqual(await isSettled(world, next), false);
  await world.run(next, 3_000);
}
