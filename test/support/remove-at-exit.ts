/** Removes temporary directories when this process exits, even if it is killed. */

import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';

let paths: Writable | undefined;

/**
 * Vitest kills its workers, also on Ctrl+C, so they cannot rely on hooks or the `exit` event. A
 * detached POSIX shell therefore reads the paths until its input closes. It then waits a second,
 * because child processes may still be writing files.
 *
 * @returns `directory`
 */
export function removeAtExit(directory: string): string {
  if (paths === undefined) {
    const command = ['-0', 'sh', '-c', 'sleep 1; rm -rf -- "$@"', 'sh'];
    const shell = spawn('xargs', command, { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
    shell.unref();
    paths = shell.stdin;
  }
  paths.write(`${directory}\0`);
  return directory;
}
