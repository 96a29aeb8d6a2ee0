/** Cleans up after a check, even if a signal such as Ctrl+C terminates the process. */

import { constants } from 'node:os';

// A signal would end this process without the event 'exit'.
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}

/** Calls `cleanUp` when `work` has ended, or when the process exits before. */
export async function withCleanUp<T>(cleanUp: () => void, work: () => Promise<T>): Promise<T> {
  process.prependListener('exit', cleanUp);
  try {
    return await work();
  } finally {
    process.off('exit', cleanUp);
    cleanUp();
  }
}
