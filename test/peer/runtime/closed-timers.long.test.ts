/** Some test runners fail a test that leaves a timer, even one that is not referenced. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { projectRoot } from '../../support/project-root.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.each(['standalone', 'single-host'])('a closed %s peer leaves no timer', async (mode) => {
  const options = mode === 'standalone' ? {} : { discover: temporaryFolder() };
  const program = `
    import { createHook } from 'node:async_hooks';
    import { once } from 'node:events';
    import { createPeer } from 'lockmesh';
    const timers = new Map();
    createHook({
      init: (id, type) => type === 'Timeout' && timers.set(id, new Error().stack),
      destroy: (id) => timers.delete(id),
    }).enable();
    const peer = await createPeer(${JSON.stringify({ ...options, logger: false })});
    peer.singleton('worker', ({ signal }) => once(signal, 'abort'), { per: 'always' });
    await peer.withLock('lock', () => {});
    await peer.runOnce('result', () => 1, { keep: 60_000 });
    await peer.schedule('job', '0 3 * * *', () => {}).run();
    await peer.close({ drain: 10_000 });
    for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
    console.log(JSON.stringify([...timers.values()]));`;
  const args = ['--input-type=module', '-e', program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: projectRoot() });
  expect(JSON.parse(stdout)).toEqual([]);
});
