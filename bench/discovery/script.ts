/**
 * `script.ts WAY FOLDER`: takes one lock, adds 1 to a counter in a file, and ends.
 * Each way loads only its own library.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [way, folder = ''] = process.argv.slice(2);
const counter = join(folder, 'counter');

function count(): void {
  writeFileSync(counter, String(Number(readFileSync(counter, 'utf8')) + 1));
}

if (way === 'flock') count();
else if (way === 'proper-lockfile') {
  const { connectLockfile } = await import('../clients/lockfile-client.ts');
  const lock = await (await connectLockfile(folder)).acquire('counter');
  count();
  await lock.release();
} else {
  const { createPeer } = await import('lockmesh');
  const peer = await createPeer({ discover: join(folder, 'mesh') });
  await peer.locks.request('counter', count);
  if (way !== 'exit') await peer.close();
  else process.exit();
}
