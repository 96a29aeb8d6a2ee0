/** Runs Node's watch mode, which marks its child with an undocumented environment variable. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const deployment = new URL('../../../src/peer/sources/deployment.ts', import.meta.url);

test.each([
  ['development', {}],
  ['deployed', { NODE_ENV: 'production' }],
])('a process under node --watch counts as %s with the environment %j', async (stage, env) => {
  const script = join(temporaryFolder(), 'app.mjs');
  writeFileSync(script, `import { stageOf } from '${deployment}'; console.log(stageOf());`);
  const watcher = spawn(process.execPath, ['--watch-preserve-output', '--watch', script], { env });
  const closed = once(watcher, 'close');
  onTestFinished(async () => {
    watcher.kill();
    await closed;
  });
  expect(await once(createInterface(watcher.stdout), 'line')).toEqual([stage]);
});
