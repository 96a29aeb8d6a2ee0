/** The container cases run in a sandbox, which has its own launcher. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isRoot } from '../../support/systems.ts';

test.runIf(isRoot)('the shipped recipes work under Docker and a kubelet', async () => {
  const launcher = spawn(process.execPath, [join(import.meta.dirname, 'main.ts')], {
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  const [code] = await once(launcher, 'exit');
  expect(code, 'The output above names the failed case or the missing program').toBe(0);
});
