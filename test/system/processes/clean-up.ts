/** Cleans up after a check, even if a signal such as Ctrl+C terminates the process. */

import { constants } from 'node:os';

const pending = new Set<() => void>();

// Vitest replaces `process.exit`, and kills its worker soon after a signal, so clean up first.
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    cleanUpAll();
    process.exit(128 + constants.signals[signal]);
  });
}
process.prependListener('exit', cleanUpAll);

/** Calls `cleanUp` when `work` has finished, or when the process exits before that. */
export async function withCleanUp<T>(cleanUp: () => void, work: () => Promise<T>): Promise<T> {
  pending.add(cleanUp);
  try {
    return await work();
  } finally {
    if (pending.delete(cleanUp)) cleanUp();
  }
}

function cleanUpAll(): void {
  const newestFirst = [...pending].reverse();
  pending.clear();
  for (const cleanUp of newestFirst) cleanUp();
}
