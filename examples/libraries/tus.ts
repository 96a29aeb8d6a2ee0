/**
 * A locker for `@tus/server`, so that a client can resume an upload on any instance. Give its
 * `Server` the option `locker: meshLocker(peer)`.
 *
 * - All instances need the same datastore.
 * - If a client resumes a stalled upload, tus ends the old request after its `lockDrainTimeout`,
 *   3 s by default. Then the new request gets the lock.
 * - After a lost lock, the old request can also write for that long, because tus checks no token.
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
          addAbortListener(lock.contended, endRequest); // the client resumes, on any instance
          addAbortListener(lock.signal, endRequest); // the lock is lost
        },
        unlock: async () => lock?.release(),
      };
    },
  };
}
