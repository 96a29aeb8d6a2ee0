/** Prints messages from `lockmesh run` without blocking the event loop. */

import { write } from 'node:fs';

/**
 * Writes a line to stderr from the thread pool. The command shares stderr and may have filled the
 * pipe, in which case `process.stderr` would block the event loop until the lease expired.
 */
export function printNotice(text: string): void {
  write(2, `${text}\n`, () => {}); // there is no other place to report an error
}
