/**
 * A store for verrou. Give `new Verrou()` the store
 * `{ driver: { factory: () => meshStore(peer) } }`.
 *
 * It passes the driver tests of `@verrou/core` 0.5.2, which use one process. Across processes, it
 * gives less than Redis:
 *
 * - A lock can end before its TTL: when its process ends, or after a fault (docs/guarantees.md).
 *   verrou passes no signal or token to the work, and `isExpired()` stays false. If a late write
 *   does harm, call lockmesh directly.
 * - Only the holding process knows the owner. After `restoreLock()` in another process,
 *   `release()` and `extend()` throw `E_LOCK_NOT_OWNED`.
 * - `forceRelease()` needs `allowSteal: true` on all peers. If the holder is unreachable, the call
 *   waits for the lease.
 * - `isLocked()` may be out of date, and is true while a voter does not answer.
 * - `acquire()` rejects without a quorum, so await `peer.ready()` at the start.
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
    // Timers take at most 24 days, so a longer TTL never expires.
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
