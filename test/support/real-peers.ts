/** Starts real peers for one test, in single-host mode or on loopback. */

import { createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished } from 'vitest';
import { createPeer, type Peer, type PeerOptions, type PeerWarning } from '../../src/peer/index.ts';
import { eventually, soon } from './eventually.ts';
import { freePorts } from './free-ports.ts';
import { warningsOf } from './waiting.ts';

/** Has no spaces, because a line with spaces in a secret file is rejected as a comment. */
export const secret = 'the-right-secret-of-the-instances';

/** Only for meshes with one voter, which keeps its own locks through any pause. */
export const shortLease = 1_000;

/** Creates a peer that logs nothing by default, and closes when the test finishes. */
export async function createTestPeer(options: PeerOptions): Promise<Peer> {
  const peer = await createPeer({ logger: false, ...options });
  onTestFinished(() => peer.close({ drain: 0 }));
  return peer;
}

/** Uses a short lease, because adding a third voter and bootstrapping over TCP each take one. */
export function startPeer(options: PeerOptions): Promise<Peer> {
  return createTestPeer({ lease: 4_000, prepareTimeout: 1_900, ...options });
}

export interface WatchedPeer {
  readonly peer: Peer;
  readonly warnings: readonly PeerWarning[];
}

/** Also collects the peer's warnings. */
export async function startWatched(options: PeerOptions): Promise<WatchedPeer> {
  const peer = await createTestPeer(options);
  return { peer, warnings: warningsOf(peer) };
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

export function foundedAt({ peer }: WatchedPeer): number | null | undefined {
  return peer.status().discovery?.foundedAt;
}

/** Also shows that the peers exclude each other. */
export async function expectOneMesh(all: readonly WatchedPeer[]): Promise<void> {
  await eventually(() => {
    expect(all.map(({ peer }) => peer.status().state)).toEqual(all.map(() => 'ready'));
  }, soon);
  expect(new Set(all.map(foundedAt)).size).toBe(1);
  const [first, ...others] = all;
  await using lock = await first?.peer.acquire('one mesh');
  // `eventually` retries the call only if it rejects.
  for (const { peer } of others) {
    expect(await eventually(() => peer.tryAcquire('one mesh'), soon)).toBeNull();
  }
  expect(lock?.held).toBe(true);
}

/** Waits for a warning, and then checks for longer than a bootstrap takes that no mesh forms. */
export async function expectNoMesh(
  watched: WatchedPeer,
  type: string,
  words: string,
): Promise<void> {
  const warning = expect.objectContaining({ type, message: expect.stringContaining(words) });
  await eventually(() => expect(watched.warnings).toContainEqual(warning), soon);
  await sleep(3 * shortLease);
  expect(foundedAt(watched)).toBeNull();
  await eventually(() => expect(watched.peer.status().discovery?.waiting?.code).toBe(type), soon);
}

type Id = 'a' | 'b' | 'c';

export interface Mesh extends Record<Id, Peer> {
  readonly urls: Record<Id, string>;
  /** The environment variables that point a command at `a`. */
  readonly env: { readonly LOCKMESH_URL: string; readonly LOCKMESH_SECRET: string };
  start(id: Id): Promise<Peer>;
}

/** Starts three fixed voters on loopback. */
export async function startMesh(options: PeerOptions = {}): Promise<Mesh> {
  const ports = await freePorts(3);
  const urlOf = (index: number) => `${options.tls ? 'wss' : 'ws'}://127.0.0.1:${ports[index]}`;
  const urls = { a: urlOf(0), b: urlOf(1), c: urlOf(2) };
  async function start(id: Id): Promise<Peer> {
    const listen = { host: '127.0.0.1', port: Number(new URL(urls[id]).port) };
    const peer = await createTestPeer({ id, voters: urls, listen, secret, ...options });
    await peer.ready();
    return peer;
  }
  const [a, b, c] = await Promise.all([start('a'), start('b'), start('c')]);
  await untilSettled([a, b, c]); // a peer is ready before its third voter votes
  return { a, b, c, urls, env: { LOCKMESH_URL: urls.a, LOCKMESH_SECRET: secret }, start };
}

/** Options for a peer on a loopback port that bootstraps as early as possible. */
export function onPort(port: number, discover: PeerOptions['discover']): PeerOptions {
  const listen = { host: '127.0.0.1', port };
  return { discover, discoveryDelay: 0, lease: shortLease, listen, secret };
}

export function listOf(ports: readonly number[]): () => string[] {
  return () => ports.map((port) => `127.0.0.1:${port}`);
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
