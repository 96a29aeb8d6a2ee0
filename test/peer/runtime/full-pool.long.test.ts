/** Voters with state files, in a process whose thread pool never has a free thread (rule 7.5). */

import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync, read, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { decode } from '../../../src/peer/codec/codec.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startPeer } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** Occupies every thread with a read from an empty pipe, until the test finishes. */
function fillPool(directory: string): void {
  const threads = Number(process.env.UV_THREADPOOL_SIZE ?? 4);
  execFileSync('mkfifo', [join(directory, 'pipe')]);
  const pipe = openSync(join(directory, 'pipe'), constants.O_RDWR);
  const reads = Array.from({ length: threads }, () => {
    return promisify(read)(pipe, Buffer.alloc(1), 0, 1, null);
  });
  onTestFinished(async () => {
    writeSync(pipe, Buffer.alloc(threads));
    await Promise.all(reads);
    closeSync(pipe);
  });
}

test('they start and grant a lock, once a quorum has saved its token', async () => {
  const directory = temporaryFolder();
  const ports = await freePorts(3);
  const ids = ['a', 'b', 'c'];
  const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${ports[at]}`]));
  fillPool(directory);
  const [a] = await Promise.all(
    ids.map((id, at) => {
      const listen = { host: '127.0.0.1', port: ports[at] };
      return startPeer({ id, listen, stateFile: join(directory, id), voters });
    }),
  );
  const { token } = await a.acquire('report');
  const marks = ids.map((id) => decode(readFileSync(join(directory, id))).value.mark);
  expect(marks.filter((mark) => mark >= token).length).toBeGreaterThanOrEqual(2);
});
