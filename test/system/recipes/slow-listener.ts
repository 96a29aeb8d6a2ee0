/** A listener that accepts no connections while it is busy, and has a small backlog. */

import { createServer } from 'node:http';
import { portOf } from '../../support/sockets.ts';

const busyMs = 900;

const server = createServer();
server.on('upgrade', () => process.send?.('asked for an upgrade'));
server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
  process.send?.(portOf(server.address()));
});
process.on('message', () => {
  const began = performance.now();
  while (performance.now() - began < busyMs);
});
