import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer } from 'lockmesh';

const { env } = process;
for (const name of ['PEER_ID', 'VOTERS', 'MESH_SECRET']) {
  if (!env[name]) throw new Error(`Set the environment variable ${name}`);
}

const peer = await createPeer({
  mesh: 'billing', // the name of your service
  id: env.PEER_ID,
  voters: Object.fromEntries(env.VOTERS.split(',').map((voter) => voter.trim().split('='))),
  listen: env.PEER_PORT ? { host: env.HOST, port: Number(env.PEER_PORT) } : undefined,
  secret: env.MESH_SECRET.split(','),
  members: env.MEMBERS === 'true',
  lease: Number(env.LEASE_MS ?? 10_000),
  stateFile: env.STATE_FILE,
});
peer.on('close', (error) => {
  if (!error) return;
  console.error(error);
  process.exit(1); // a fault closed the peer: only a restart helps
});

async function answer({ method, url }) {
  if (url === '/livez') return [200, 'live'];
  if (url === '/readyz') {
    const { state } = peer.status();
    return [state === 'ready' ? 200 : 503, state];
  }
  if (method !== 'POST' || url !== '/pay') return [404, 'not found'];
  return peer.locks.request('invoice:42', { timeout: 5_000 }, async ({ signal, token }) => {
    await sleep(100, undefined, { signal }); // your work
    return [200, `paid with token ${token}`];
  });
}

const server = createServer(async (request, response) => {
  const [status, text] = await answer(request).catch((error) => {
    console.error(error.message);
    return [503, 'try again later'];
  });
  if (!server.listening) response.setHeader('Connection', 'close');
  response.writeHead(status).end(`${text}\n`);
});
server.listen({ host: env.HOST, port: Number(env.PORT ?? 3000) });

function stop() {
  // The server closes first, because its requests still need locks.
  server.close(async () => {
    await peer.close({ drain: 10_000 });
    process.exit(); // under PM2, a process does not end by itself
  });
  setTimeout(() => server.closeAllConnections(), 10_000).unref();
}
process.once('SIGTERM', stop).once('SIGINT', stop);
