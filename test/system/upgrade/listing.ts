/** Peers of both versions agree on which of them are listed (rule 13.22). */

import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { createPeer, type Lock, type Peer } from '../../../src/peer/index.ts';
import type { BuiltRelease } from '../../support/released.ts';

const port = 22_640;
const options = { secret: 'only for this test', discoveryDelay: 8_000, lease: 4_000 };

/** By this time, an unlisted voter has resigned, and the locks of its members have expired. */
const resignMs = options.discoveryDelay + 2 * options.lease;

export async function requireListing({ entry }: BuiltRelease): Promise<void> {
  const released = (await import(pathToFileURL(entry).href)).createPeer;
  await Promise.all([upgradeWithListsOfOthers(released), growOntoReleasedPeers(released)]);
}

/** Three hosts, whose functions return only the other two, are upgraded one at a time. */
async function upgradeWithListsOfOthers(released: typeof createPeer): Promise<void> {
  const hosts = newHosts(3);
  const othersOf = (host: string): string[] => hosts.filter((other) => other !== host);
  const peers = await Promise.all(hosts.map((host) => start(released, host, othersOf(host))));
  const locks: Lock[] = [];
  for (const [at, host] of hosts.entries()) {
    await peers[at]?.close();
    const peer = await start(createPeer, host, othersOf(host));
    peers[at] = peer;
    locks.push(await peer.acquire(host));
  }
  await sleep(resignMs);
  assert.equal(locks.filter(({ held }) => held).length, 3, 'the upgrade lost locks');
  assert.equal(peers[0]?.status().voters.length, 3);
  await Promise.all(peers.map((peer) => peer.close()));
}

/** A current voter gives votes to two released peers, but only once its list contains them. */
async function growOntoReleasedPeers(released: typeof createPeer): Promise<void> {
  const [first = '', ...others] = newHosts(3);
  const list = [first];
  const voter = await start(createPeer, first, list);
  const members = await Promise.all(others.map((host) => start(released, host, list)));
  await sleep(1_000);
  assert.equal(voter.status().voters.length, 1, 'unlisted peers got a quorum');
  list.push(...others);
  await sleep(resignMs);
  assert.equal(voter.status().voters.length, 3, 'the mesh did not grow');
  await Promise.all([voter, ...members].map((peer) => peer.close()));
}

function newHosts(length: number): string[] {
  const subnet = `127.${randomInt(40, 250)}.${randomInt(250)}`;
  return Array.from({ length }, (_, at) => `${subnet}.${at + 2}`);
}

async function start(create: typeof createPeer, host: string, list: string[]): Promise<Peer> {
  const discover = (): string[] => list.map((other) => `${other}:${port}`);
  const peer = await create({ ...options, discover, listen: { host, port }, logger: false });
  await peer.ready({ signal: AbortSignal.timeout(60_000) });
  return peer;
}
