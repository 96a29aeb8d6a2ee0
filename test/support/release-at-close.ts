import type { Lock } from '../../src/peer/index.ts';

/** Releases a lock as soon as `close()` aborts its signal, as a well-behaved holder does. */
export function releaseAtClose<L extends Pick<Lock, 'release' | 'signal'>>(lock: L): L {
  const { signal } = lock;
  signal.addEventListener('abort', () => {
    // Compare the code, because the lock may come from a different version of lockmesh.
    if (signal.reason?.code === 'ERR_PEER_CLOSED') void lock.release();
  });
  return lock;
}
