/**
 * A locker for `@tus/server` that lets a client resume an upload on any instance. Pass `locker:
 * meshLocker(peer)` to the tus `Server`.
 *
 * - All instances must use the same datastore.
 * - If a client resumes a stalled upload, tus aborts the old request after `lockDrainTimeout` (3 s
 *   by default). The new request then gets the lock.
 * - If the lock is lost, the old request can also keep writing for that long, because tus does not
 *   check fencing tokens.
 */

import { addAbortListener } from 'node:events';
import type { Locker } from '@tus/server';
import type { Lock, Peer } from 'lockmesh';

export function meshLocker(peer: Peer): Locker {
  return {
    newLock(id) {
      let lock: Lock | undefined;
      return {
        async lock(signal, endRequest) {
          lock = await peer.acquire(`upload:${id}`, { signal, timeout: 30_000 });
          addAbortListener(lock.contended, endRequest); // the client resumed on any instance
          addAbortListener(lock.signal, endRequest); // the lock is lost
        },
        unlock: async () => lock?.release(),
      };
    },
  };
}
