/**
 * Real peers and HTTP servers on loopback. The peers come from the built package, because only it
 * contains the dashboard.
 */

import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createPeer, type Peer, type PeerOptions } from 'lockmesh';
import { freePorts } from './free-ports.ts';

export const secret = 'the secret: öf the mesh';

export class Site {
  readonly #peers: Peer[] = [];
  readonly #servers: Server[] = [];
  #options: PeerOptions = {};

  async startVoters(options: PeerOptions = {}): Promise<[Peer, Peer, Peer]> {
    const ports = await freePorts(3);
    const urls = ports.map((port, index) => [`orders-${index + 1}`, `ws://127.0.0.1:${port}`]);
    const voters = Object.fromEntries(urls);
    this.#options = { mesh: 'shop', voters, secret, allowSteal: true, ...options };
    const start = (index: number): Promise<Peer> => {
      const listen = { host: '127.0.0.1', port: ports[index] ?? 0 };
      return this.start(`orders-${index + 1}`, { listen });
    };
    return Promise.all([start(0), start(1), start(2)]);
  }

  /** Starts a member, or a lone peer if no voters were started. */
  async start(id: string, options: PeerOptions = {}): Promise<Peer> {
    const peer = await createPeer({ id, logger: false, ...this.#options, ...options });
    this.#peers.push(peer);
    await peer.ready();
    return peer;
  }

  async serve(listener: RequestListener, port = 0): Promise<string> {
    const server = createServer(listener).listen(port, '127.0.0.1');
    this.#servers.push(server);
    await once(server, 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  stopServers(): void {
    for (const server of this.#servers.splice(0)) server.close().closeAllConnections();
  }

  async close(): Promise<void> {
    this.stopServers();
    await Promise.all(this.#peers.splice(0).map((peer) => peer.close({ drain: 0 })));
    this.#options = {};
  }
}

export function signIn(password: string): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(`me:${password}`).toString('base64')}` };
}
