/** The cases call syncBuiltinESMExports. Naming it here gives this file its own process. */

import { test } from 'vitest';
import { deploymentCases } from './deployment-cases.ts';

test.runIf(process.platform === 'linux').each(Object.entries(deploymentCases))('%s', (_, run) => {
  run();
});
