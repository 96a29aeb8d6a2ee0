/** Peers with `discover` on real sockets, which close when their test ends. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { PeerWarning } from '../../../src/peer/api/events.ts';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { eventually, soon } from '../../support/eventually.ts';
import { createTestPeer } from '../../support/real-peers.ts';
import { warningsOf } from '../../support/waiting.ts';

/** Only for meshes with one voter, which keeps its own locks through any pause. */
export const lease = 1_000;

export interface Started {
  readonly peer: Peer;
  readonly warnings: readonly PeerWarning[];
}

export async function start(options: PeerOptions): Promise<Started> {
  const peer = await createTestPeer(options);
  return { peer, warnings: warningsOf(peer) };
}

/** Options for a peer on a loopback port that bootstraps as early as possible. */
export function onPort(port: number, discover: PeerOptions['discover']): PeerOptions {
  const listen = { host: '127.0.0.1', port };
  return { discover, discoveryDelay: 0, lease, listen, secret: 'the right secret' };
}

export function listOf(ports: readonly number[]): () => string[] {
  return () => ports.map((port) => `127.0.0.1:${port}`);
}

export function foundedAt({ peer }: Started): number | null | undefined {
  return peer.status().discovery?.foundedAt;
}

/** Also shows that the peers exclude each other. */
export async function expectOneMesh(all: readonly Started[]): Promise<void> {
  await eventually(() => {
    expect(all.map(({ peer }) => peer.status().state)).toEqual(all.map(() => 'ready'));
  }, soon);
  expect(new Set(all.map(foundedAt)).size).toBe(1);
  const [first, ...others] = all;
  await using lock = await first?.peer.acquire('one mesh');
  // `eventually` retries the call only if it rejects.
  for (const { peer } of others)
    expect(await eventually(() => peer.tryAcquire('one mesh'), soon)).toBeNull();
  expect(lock?.held).toBe(true);
}

/** Waits for a warning, and then checks for longer than a bootstrap takes that no mesh forms. */
export async function expectNoMesh(started: Started, type: string, words: string): Promise<void> {
  const warning = expect.objectContaining({ type, message: expect.stringContaining(words) });
  await eventually(() => expect(started.warnings).toContainEqual(warning), soon);
  await sleep(3 * lease);
  expect(foundedAt(started)).toBeNull();
  await eventually(() => expect(started.peer.status().discovery?.waiting?.code).toBe(type), soon);
}
