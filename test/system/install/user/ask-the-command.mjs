// The installed command names the holder of a lock.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { createPeer } from 'lockmesh';

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
const url = `ws://127.0.0.1:${server.address().port}/mesh`;
const secret = 'the secret of this check';
const peer = await createPeer({
  id: 'a',
  voters: { a: url },
  listen: { server, path: '/mesh' },
  secret,
});
const lock = await peer.acquire('invoice:42');

const args = ['node_modules/.bin/lockmesh', 'locks', 'invoice:42'];
const env = { LOCKMESH_URL: url, LOCKMESH_SECRET: secret };
const { stdout } = await promisify(execFile)(process.execPath, args, { env });
assert.match(stdout, /^a has held invoice:42/);
await lock.release();
await peer.close();
server.close();
