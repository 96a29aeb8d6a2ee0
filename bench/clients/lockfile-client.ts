/**
 * proper-lockfile: a lock is a directory in a folder. It keeps no queue, so waiters try again.
 */

import { join } from 'node:path';
import type { Held, LockClient } from './lock-client.ts';
import { load } from './packages.ts';
import { Polling } from './polling.ts';

interface ProperLockfile {
  lock(path: string, options: { readonly realpath: boolean }): Promise<() => Promise<void>>;
}

export async function connectLockfile(folder: string): Promise<LockClient> {
  const { lock } = await load<ProperLockfile>('proper-lockfile');
  const polling = new Polling({ delayMs: 1, jitterMs: 0 });
  const attempt = async (key: string): Promise<Held | null> => {
    try {
      // With `realpath`, a file of that name must exist.
      return { release: await lock(join(folder, key), { realpath: false }) };
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ELOCKED') return null;
      throw error;
    }
  };
  return { acquire: (key) => polling.until(() => attempt(key)), close: async () => {} };
}
