/** Shares Node's compile cache among the processes that tests start. */

import { join } from 'node:path';
import { projectRoot } from './project-root.ts';

/**
 * Without the cache, each process strips the types from every file that it loads, which doubles the
 * CPU time of its startup. `npm ci` clears the directory.
 */
export function cacheChildProcesses(): void {
  process.env.NODE_COMPILE_CACHE ??= join(projectRoot(), 'node_modules/.cache/node');
}
