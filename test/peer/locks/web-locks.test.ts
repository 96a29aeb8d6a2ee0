/** How `peer.locks` extends the Web Locks API while remaining assignable to the standard type. */

import { describe, expect, test, vi } from 'vitest';
import { LockLostError, LockTimeoutError, PeerClosedError } from '../../../src/peer/api/errors.ts';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Locks } from '../../../src/peer/api/web-locks.ts';
import { errorOf, gate } from '../../support/waiting.ts';
import { meshOfThree, onePeer, openPeer, World } from '../../support/world.ts';

/** The standard types, as declared in lib.dom.d.ts. */
interface StandardLock {
  readonly mode: 'exclusive' | 'shared';
  readonly name: string;
}
interface StandardInfo {
  clientId?: string;
  mode?: 'exclusive' | 'shared';
  name?: string;
}
interface StandardOptions {
  ifAvailable?: boolean;
  mode?: 'exclusive' | 'shared';
  signal?: AbortSignal;
  steal?: boolean;
}
interface StandardLockManager {
  query(): Promise<{ held?: StandardInfo[]; pending?: StandardInfo[] }>;
  request<T>(name: string, callback: (lock: StandardLock | null) => T): Promise<Awaited<T>>;
  request<T>(
    name: string,
    options: StandardOptions,
    callback: (lock: StandardLock | null) => T,
  ): Promise<Awaited<T>>;
}

describe('request()', () => {
  test('is assignable to the standard type', () => {
    const assign = (locks: Locks): StandardLockManager => locks;
    expect(assign).toBeTypeOf('function');
  });

  test('calls back with the lock, and returns what the callback returns', async () => {
    const { peer } = await onePeer();
    const result = await peer.locks.request('x', async (lock) => {
      expect(lock).toMatchObject({ name: 'x', mode: 'exclusive', held: true });
      return lock.token;
    });
    expect(result).toBeTypeOf('number');
    expect(peer.status().held).toBe(0);
  });

  test('rejects when its timeout expires', async () => {
    const { world, peer } = await onePeer();
    const { opened, open } = gate();
    void peer.locks.request('x', () => opened);
    const callback = vi.fn();
    const failing = errorOf(peer.locks.request('x', { timeout: 100 }, callback));
    expect(await world.run(failing, 200)).toBeInstanceOf(LockTimeoutError);
    expect(callback).not.toHaveBeenCalled();
    open();
  });

  test('does not support steal without allowSteal', async () => {
    const { peer } = await onePeer();
    const stealing = peer.locks.request('x', { steal: true }, () => {});
    await expect(stealing).rejects.toMatchObject({ name: 'NotSupportedError' });
  });

  test('rejects immediately when the lock is lost, even if the callback hangs', async () => {
    const { world, peer } = await onePeer();
    let seen: unknown;
    const hanging = peer.locks.request('x', { maxHold: 100 }, (lock) => {
      lock.signal.addEventListener('abort', () => {
        seen = lock.signal.reason;
      });
      return new Promise(() => {});
    });
    const error = await world.run(errorOf(hanging), 200);
    expect(error).toBeInstanceOf(LockLostError);
    expect(error).toBe(seen);
  });

  test('rejects with LockLostError, even if the callback throws later', async () => {
    const { world, peer } = await onePeer();
    const { opened, open } = gate();
    const failing = errorOf(
      peer.locks.request('x', { maxHold: 100 }, async () => {
        await opened;
        throw new Error('too late');
      }),
    );
    await world.advance(200);
    open();
    expect(await world.run(failing)).toBeInstanceOf(LockLostError);
  });

  test('rejects if the peer is closed while the callback runs', async () => {
    const { world, peer } = await onePeer();
    let lock: Lock | undefined;
    const running = errorOf(
      peer.locks.request('x', (granted) => {
        lock = granted;
        return new Promise(() => {});
      }),
    );
    await world.settle();
    await world.run(peer.close(), 1_000);
    expect(await running).toBeInstanceOf(PeerClosedError);
    expect(lock?.signal.aborted).toBe(true);
  });

  test('warns when a callback requests the lock that it holds', async () => {
    const { world, peer } = await onePeer();
    const types: string[] = [];
    peer.on('warning', ({ type }) => types.push(type));
    await world.settle();
    const nested = peer.locks.request('x', () =>
      peer.locks.request('x', { timeout: 10 }, () => {}),
    );
    expect(await world.run(errorOf(nested), 20)).toBeInstanceOf(LockTimeoutError);
    expect(types).toEqual(['reentrant']);
  });

  test("does not treat an event listener's call as nested in the running callback", async () => {
    const { world, peer } = await onePeer();
    const other = await peer.acquire('other', { maxHold: 100 });
    let asked: Promise<unknown> | undefined;
    peer.on('lost', () => {
      asked = peer.acquire('x');
    });
    await world.settle();
    await peer.locks.request('x', () => {
      world.stall(200);
      expect(() => other.throwIfLost()).toThrow(LockLostError);
    });
    expect(await asked).toMatchObject({ name: 'x', held: true });
  });

  test('allows nested calls for a different name, a shared lock or a different mesh', async () => {
    const { peer } = await onePeer();
    await peer.locks.request('x', () => peer.acquire('y'));
    await peer.locks.request('x', { mode: 'shared' }, () => peer.acquire('x', { mode: 'shared' }));
    const other = await openPeer(new World());
    await peer.locks.request('z', () => other.acquire('z'));
  });
});

describe('query()', () => {
  test("lists this peer's held and pending locks", async () => {
    const { world, a, b } = await meshOfThree();
    const { token, acquiredAt } = await world.run(a.acquire(['x', { name: 'y', mode: 'shared' }]));
    void b.acquire('x', { mode: 'shared' });
    void b.acquire('z');
    await world.settle();
    const since = acquiredAt;
    expect(await a.locks.query()).toEqual({
      held: [
        { name: 'x', mode: 'exclusive', clientId: 'a', since, token },
        { name: 'y', mode: 'shared', clientId: 'a', since, token },
      ],
      pending: [],
      unanswered: [],
      truncated: false,
    });
    const other = await b.locks.query();
    expect(other.held.map(({ name }) => name)).toEqual(['z']);
    expect(other.pending).toEqual([
      { name: 'x', mode: 'shared', clientId: 'b', since: expect.any(Number) },
    ]);
  });
});
