/** Makes a process read its service account from a test directory. */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/** @returns undoes it */
export function mountAccount(folder: string): () => void {
  const real = fs.readFileSync;
  const use = (readFileSync: unknown): void => {
    Object.assign(fs, { readFileSync });
    syncBuiltinESMExports();
  };
  use((path: fs.PathOrFileDescriptor, encoding: BufferEncoding) => {
    const mounted = '/var/run/secrets/kubernetes.io/serviceaccount';
    return real(typeof path === 'string' ? path.replace(mounted, folder) : path, encoding);
  });
  return () => use(real);
}
