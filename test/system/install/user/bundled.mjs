// What a bundler makes one file of, with all packages in it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createPeer } from 'lockmesh';
import { createObserver } from 'lockmesh/observer';

const voters = { a: 'ws://127.0.0.1:1', b: 'ws://127.0.0.1:2' };
const peer = await createPeer({ id: 'a', voters, listen: { host: '127.0.0.1', port: 0 } });
await assert.rejects(peer.acquire('invoice:42', { timeout: 50 }), { code: 'ERR_LOCK_TIMEOUT' });
const observer = await createObserver({ url: peer.url });
assert.equal((await observer.report()).from, 'a');
await observer.close();
const server = createServer(peer.page({ trustLoopback: true })).listen(0, '127.0.0.1');
await once(server, 'listening');
const page = await fetch(`http://127.0.0.1:${server.address().port}`);
assert.match(await page.text(), /Includes Preact/);
server.close();
await peer.close();
