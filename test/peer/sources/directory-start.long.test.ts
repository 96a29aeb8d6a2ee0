/** A starting peer cleans up after a crash loop, and forms no separate mesh under `sudo`. */

import { test } from 'vitest';
import { directoryCases } from './directory-cases.ts';

test.runIf(process.platform === 'linux').each(Object.entries(directoryCases))('%s', (_, run) => {
  return run();
});
