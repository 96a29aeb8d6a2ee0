/** A message of `lockmesh run` while its command runs. */

import { write } from 'node:fs';

/**
 * The command shares stderr, and may have filled it. `process.stderr` would then block the event
 * loop, and the lock would expire. This write waits in another thread.
 */
export function printNotice(text: string): void {
  write(2, `${text}\n`, () => {}); // there is no other place to report an error
}
