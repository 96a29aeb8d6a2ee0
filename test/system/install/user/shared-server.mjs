// A peer on the server of the application, and a client that offers another protocol, as that of
// Java does.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { createPeer } from 'lockmesh';

const server = createServer(async (incoming, response) => response.end(await text(incoming)));
server.listen(0, '127.0.0.1');
await once(server, 'listening');
const { port } = server.address();
const voters = { a: `ws://127.0.0.1:${port}/locks`, b: 'ws://127.0.0.1:1/locks' };
const listen = { server, path: '/locks' };
const peer = await createPeer({ id: 'a', voters, listen, insecure: true, logger: false });

const headers = { connection: 'Upgrade', upgrade: 'h2c' };
const asked = request({ host: '127.0.0.1', port, method: 'POST', path: '/api', headers });
asked.end('some body');
const [answer] = await once(asked, 'response');
assert.equal(await text(answer), 'some body');

await peer.close();
server.close();
server.closeAllConnections();
