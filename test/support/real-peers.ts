/**
 * Starts real peers for one test, in single-host mode or on loopback. This file imports only an
 * entry point from `src`, because `npm run test:compat` skips a release's tests if they import an
 * internal file.
 */

import { createServer, type Socket } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import { freePorts } from '../../examples/service/free-ports.ts';
import { createPeer, type Peer, type PeerOptions } from '../../src/peer/index.ts';
import { eventually } from './eventually.ts';

export const secret = 'the secret of the instances';

/** Creates a peer that logs nothing by default, and closes when the test finishes. */
export async function createTestPeer(options: PeerOptions): Promise<Peer> {
  const peer = await createPeer({ logger: false, ...options });
  onTestFinished(() => peer.close());
  return peer;
}

/** Uses a short lease, because adding a third voter and bootstrapping over TCP each take one. */
export function startPeer(options: PeerOptions): Promise<Peer> {
  return createTestPeer({ lease: 4_000, prepareTimeout: 1_900, ...options });
}

/** Waits until all peers are ready and agree on the expected voters for a mesh of this size. */
export function untilSettled(peers: readonly Peer[]): Promise<void> {
  return eventually(() => {
    for (const peer of peers) {
      const { change, state, voters } = peer.status();
      const voting = voters.filter((voter) => voter.state === 'voting').length;
      const count = peers.length < 3 ? 1 : 3;
      expect([state, change, voters.length, voting]).toEqual(['ready', null, count, count]);
    }
  });
}

/** Service instances whose discovery function lists loopback ports. */
export class Service {
  list: string[] = [];
  readonly discover = (): readonly string[] => this.list;
  readonly #shared: PeerOptions;

  constructor(shared: PeerOptions = {}) {
    this.#shared = { discover: this.discover, discoveryDelay: 0, secret, ...shared };
  }

  /** Lists a free port, which refuses connections. */
  async addPort(): Promise<number> {
    const [port = 0] = await freePorts(1);
    this.list.push(`127.0.0.1:${port}`);
    return port;
  }

  /** Lists a port that accepts connections, and never answers. */
  async addSilent(): Promise<number> {
    const port = await this.addPort();
    const sockets: Socket[] = [];
    const server = createServer((socket) => sockets.push(socket.on('error', () => {})));
    await new Promise<void>((done) => server.listen(port, '127.0.0.1', done));
    onTestFinished(() => {
      server.close();
      for (const socket of sockets) socket.destroy();
    });
    return port;
  }

  /** Each instance has a zone of its own. */
  async start(options: PeerOptions = {}): Promise<Peer> {
    const port = options.listen && 'port' in options.listen ? 0 : await this.addPort();
    const own = { listen: { host: '127.0.0.1', port }, zone: `zone ${port}` };
    return startPeer({ ...this.#shared, ...own, ...options });
  }

  async startSettled(count: number, options: PeerOptions = {}): Promise<readonly Peer[]> {
    const peers: Peer[] = [];
    while (peers.length < count) {
      peers.push(await this.start(options));
      // Many starts in a row would block the one event loop of all these peers.
      await peers.at(-1)?.ready();
    }
    await untilSettled(peers);
    return peers;
  }
}
