/**
 * A lock store for verrou. Configure it in `new Verrou()` as
 * `{ driver: { factory: () => meshStore(peer) } }`.
 *
 * It passes the driver tests of `@verrou/core` 0.5.2, which run in a single process. Across
 * processes, it has some limitations compared with Redis:
 *
 * - A lock can be lost before its TTL expires, either when its process exits or after a failure
 *   (see docs/guarantees.md). verrou does not pass a signal or fencing token to your callback, and
 *   `isExpired()` stays false. If a late write would be harmful, use lockmesh directly.
 * - Only the process that holds a lock knows its owner. After `restoreLock()` in another process,
 *   `release()` and `extend()` throw `E_LOCK_NOT_OWNED`.
 * - `forceRelease()` requires `allowSteal: true` on all peers. If the holder is unreachable, the
 *   call waits for its lease to expire.
 * - `isLocked()` may be out of date, and returns true while any voter is unresponsive.
 * - `acquire()` rejects if there is no quorum, so await `peer.ready()` at startup.
 */

import { E_LOCK_NOT_OWNED } from '@verrou/core';
import type { LockStore } from '@verrou/core/types';
import type { Lock, Peer } from 'lockmesh';

interface Entry {
  lock: Lock;
  owner: string;
  timer: NodeJS.Timeout | undefined;
}

export function meshStore(peer: Peer): LockStore {
  const entries = new Map<string, Entry>();
  function owned(key: string, owner: string) {
    const entry = entries.get(key);
    if (entry?.owner === owner && entry.lock.held) return entry.lock;
    throw new E_LOCK_NOT_OWNED();
  }
  function keep(lock: Lock, owner: string, ttl: number | null) {
    clearTimeout(entries.get(lock.name)?.timer);
    // Timers are limited to about 24 days, so a longer TTL never expires.
    const timer = ttl && ttl < 2 ** 31 ? setTimeout(release, ttl, lock).unref() : undefined;
    entries.set(lock.name, { lock, owner, timer });
  }
  function release(lock: Lock) {
    clearTimeout(entries.get(lock.name)?.timer);
    entries.delete(lock.name);
    return lock.release();
  }
  return {
    async save(key, owner, ttl) {
      const lock = await peer.tryAcquire(key, { linger: 0 });
      if (lock) keep(lock, owner, ttl);
      return lock !== null;
    },
    delete: async (key, owner) => release(owned(key, owner)),
    extend: async (key, owner, ttl) => keep(owned(key, owner), owner, ttl),
    async forceDelete(key) {
      const lock = await peer.acquire(key, { linger: 0, steal: true, timeout: 30_000 });
      await lock.release();
    },
    async exists(name) {
      const { held, unanswered } = await peer.query({ name, scope: 'mesh' });
      return held.length > 0 || unanswered.length > 0;
    },
  };
}
