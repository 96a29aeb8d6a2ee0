import { createServer } from 'node:http';
import { Server } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer } from 'lockmesh';
import { optionsFromEnv } from 'lockmesh/env';
import { healthHandler } from 'lockmesh/health';

const peer = await createPeer(optionsFromEnv({ mesh: 'billing' })); // the name of your service
peer.on('close', (error) => {
  if (!error) return;
  console.error(error);
  process.exit(1); // the peer closed after a fatal error, so the process must restart
});

async function answer({ method, url }) {
  if (method !== 'POST' || url !== '/pay') return [404, 'not found'];
  let failure = [503, 'try again later'];
  async function pay({ signal, token }) {
    failure = [500, 'the outcome is unknown']; // the work may commit after the lock is lost
    await sleep(100, undefined, { signal }); // your work
    return [200, `paid with token ${token}`];
  }
  try {
    return await peer.withLock('invoice:42', pay, { timeout: 5_000 });
  } catch (error) {
    console.error(error.message);
    return failure;
  }
}

async function serve(request, response) {
  const [status, text] = await answer(request);
  if (!server.listening) response.setHeader('Connection', 'close');
  response.writeHead(status).end(`${text}\n`);
}

const health = healthHandler(peer); // serves /livez, /readyz and /joined
const server = createServer((request, response) => {
  health(request, response, () => serve(request, response));
});
server.listen({ host: process.env.HOST, port: Number(process.env.PORT ?? 3000) });

function stop() {
  // Close the HTTP server first, because in-flight requests still need locks. Unlike
  // server.close(), this spares a new connection whose request has not been read yet.
  Server.prototype.close.call(server, async () => {
    await peer.close({ drain: 10_000 }); // close your database after this
    process.exit(); // under PM2, the process must exit explicitly
  });
  setTimeout(() => server.closeIdleConnections(), 1_000).unref();
  setTimeout(() => server.closeAllConnections(), 10_000).unref();
}
process.once('SIGTERM', stop).once('SIGINT', stop);

peer.ready().then(
  () => process.send?.('ready'), // during a reload, PM2 can now stop the old process
  () => {}, // the peer closed before it was ready
);
