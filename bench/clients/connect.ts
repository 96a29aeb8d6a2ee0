/**
 * From what a process is told to be to what it is.
 */

import { serveEcho } from '../servers/echo-server.ts';
import { RelayServer } from '../servers/relay-server.ts';
import { connectDiscover } from './discover-client.ts';
import { connectFloor } from './floor-client.ts';
import type { LockClient } from './lock-client.ts';
import { connectLockmesh } from './lockmesh-client.ts';
import { connectRedis } from './redis-client.ts';
import { connectRedlock } from './redlock-client.ts';
import type { ClientSetup, ProcessSetup } from './setup.ts';

/** A client that locks, a server on a port, or the relay. */
export type Role =
  | { readonly role: 'client'; readonly client: LockClient }
  | { readonly role: 'relay'; readonly relay: RelayServer }
  | { readonly role: 'server'; readonly port: number };

export async function takeRole(setup: ProcessSetup): Promise<Role> {
  switch (setup.type) {
    case 'echo-server':
      return { role: 'server', port: await serveEcho() };
    case 'relay-server':
      return { role: 'relay', relay: new RelayServer() };
    default:
      return { role: 'client', client: await connect(setup) };
  }
}

function connect(setup: ClientSetup): Promise<LockClient> {
  switch (setup.type) {
    case 'lockmesh':
      return connectLockmesh(setup);
    case 'discover':
      return connectDiscover(setup);
    case 'floor':
      return connectFloor(setup);
    case 'redis':
      return connectRedis(setup.port, setup.pipelines);
    case 'redlock':
      return connectRedlock(setup.ports);
  }
}
