/** Three real voters on loopback, for one test. */

import { freePorts } from '../../../examples/service/free-ports.ts';
import type { Peer, PeerOptions } from '../../../src/peer/index.ts';
import { createTestPeer, untilSettled } from '../../support/real-peers.ts';

type Id = 'a' | 'b' | 'c';

export interface Mesh extends Record<Id, Peer> {
  readonly urls: Record<Id, string>;
  /** The environment variables that point a command at `a`. */
  readonly env: { readonly LOCKMESH_URL: string; readonly LOCKMESH_SECRET: string };
  start(id: Id): Promise<Peer>;
}

export const secret = 'the-secret-of-the-tests-of-the-commands';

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

/** Leaves a waiter in the queue. Its call may fail when the test closes the peer. */
export function waitFor(peer: Peer, name: string): void {
  peer.acquire(name).catch(() => {});
}
