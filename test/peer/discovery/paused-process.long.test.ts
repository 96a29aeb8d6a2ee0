/**
 * If a paused process blocks a bootstrap in single-host mode, the message identifies that process.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { projectRoot } from '../../support/project-root.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.runIf(process.platform === 'linux')('the wait names the pid of a paused voter', async () => {
  const discover = temporaryFolder();
  const program = `require('${projectRoot()}/dist/package/index.cjs')
    .createPeer({ discover: '${discover}' }).then((peer) => peer.ready()).then(console.log)`;
  const child = spawn(process.execPath, ['-e', program]);
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  child.kill('SIGSTOP');
  await using peer = await createPeer({ discover, logger: false });
  const waiting = () => peer.status().discovery?.waiting;
  await vi.waitFor(() => expect(waiting()?.code).toBe('silent-address'), 30_000);
  expect(waiting()?.message).toMatch(`pid ${child.pid} `);
});
