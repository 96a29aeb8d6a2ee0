/** A test may enable fake timers before it imports lockmesh, which then captures the mocks. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { projectRoot } from '../../support/project-root.ts';

test.each([[['setTimeout']], [['setTimeout', 'setInterval', 'setImmediate', 'Date']]])(
  'no call waits for the mocks of %j',
  async (apis) => {
    const program = `
      import { mock } from 'node:test';
      const { timers } = mock;
      timers.enable(${JSON.stringify({ apis })});
      const { createPeer } = await import('lockmesh');
      const peer = await createPeer({ logger: false });
      let started = 0;
      const work = () => {
        started += 1;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60);
      };
      for (const name of 'xyz') void peer.withLock(name, work);
      for (let microtasks = 0; microtasks < 100; microtasks++) await null;
      const startedAtOnce = started;
      await peer.schedule('report', '0 3 * * *', work).run();
      await peer.acquire('busy');
      const late = peer.acquire('busy', { timeout: 60_000 }).catch((error) => error.code);
      timers.tick(60_000);
      const code = await late;
      await peer.close();
      console.log(JSON.stringify({ startedAtOnce, started, code }));`;
    const args = ['--input-type=module', '-e', program];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: projectRoot() });
    expect(JSON.parse(stdout)).toEqual({ startedAtOnce: 3, started: 4, code: 'ERR_LOCK_TIMEOUT' });
  },
);
