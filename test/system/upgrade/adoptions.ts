/** The last release shares a directory with peers that list and adopt locks (rule 13.25). */

import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { pathToFileURL } from 'node:url';
import * as current from 'lockmesh';
import { Machine } from '../../support/machine/machine.ts';
import type { BuiltRelease } from '../../support/released.ts';
import { until } from '../../support/until.ts';
import { assertWaitedForLease, namesInUse, production } from '../processes/in-use.ts';

type Version = 'old' | 'new';

/** The survivors, in the order of their start. The holder starts last, and does not vote. */
const meshes: readonly (readonly Version[])[] = [
  ['new', 'new', 'old', 'old'],
  ['old', 'new', 'new'],
];

export async function requireAdoptions({ entry }: BuiltRelease): Promise<void> {
  const released: typeof current = await import(pathToFileURL(entry).href);
  for (const versions of meshes) {
    await adopt(versions.map((version) => (version === 'old' ? released : current)));
  }
}

/** The survivors run in this process, so that it sees the sockets of their links. */
async function adopt(libraries: readonly (typeof current)[]): Promise<void> {
  await using machine = new Machine();
  await using stack = new AsyncDisposableStack();
  machine.env = production;
  const sockets: Socket[] = [];
  const onSocket = (message: unknown) => sockets.push((message as { socket: Socket }).socket);
  subscribe('net.server.socket', onSocket);
  stack.defer(() => void unsubscribe('net.server.socket', onSocket));
  const peers: current.Peer[] = [];
  for (const { createPeer } of libraries) {
    const peer = stack.use(await createPeer({ discover: machine.folder, logger: false }));
    await peer.ready();
    peers.push(peer);
  }
  await until('three survivors vote', () => {
    return peers.every((peer) => {
      const { change, voters } = peer.status();
      return change === null && voters.filter(({ state }) => state === 'voting').length === 3;
    });
  });
  const own = await Promise.all(peers.map(async (peer) => stack.use(await peer.acquire(peer.id))));
  // Each peer has one link to each other voter. Discovery's own connections close when idle.
  const openSockets = (): Socket[] => sockets.filter((socket) => !socket.destroyed);
  await until('only the links are open', () => openSockets().length === 3 * (peers.length - 2));
  const links = openSockets();
  const incidents: string[] = [];
  for (const peer of peers) {
    peer.on('warning', ({ message }) => incidents.push(message));
    peer.on('voter', (voter, state) => incidents.push(`${voter} is ${state}`));
  }
  const holder = await machine.start({ lease: undefined });
  await holder.ask('cache', 'cached');
  const token = await holder.ask('hold', 'x');
  await until('only the held lock is listed', () => namesInUse(machine.folder).join() === 'x');

  const killedAt = performance.now();
  await holder.end('kill');
  const grants = peers.map((peer) => {
    return peer.withLock('x', (lock) => ({ token: lock.token, ms: performance.now() - killedAt }));
  });
  // Only the takeover frees this lock so soon, and the adoption precedes the takeover.
  for (const peer of peers) {
    await peer.withLock('cached', () => {}, { timeout: 5_000 });
    const { held } = await peer.query({ scope: 'mesh' });
    assert(
      held.some(({ name }) => name === 'x'),
      'A query must show the adopted lock',
    );
  }
  for (const grant of await Promise.all(grants)) {
    assertWaitedForLease(grant.ms);
    assert(grant.token > token, 'The token must increase');
  }
  assert.equal(links.filter((socket) => socket.destroyed).length, 0, 'A link has closed');
  assert.deepEqual(incidents, []);
  assert(
    own.every(({ held }) => held),
    'A survivor has lost its lock',
  );
}

/** An upgrade and a rollback after a crash, in which only the list protects the holder's lock. */
export async function requireSharedLists({ entry }: BuiltRelease): Promise<void> {
  const released = { library: entry };
  for (const [writer, reader] of [
    [released, {}],
    [{}, released],
  ]) {
    await using machine = new Machine();
    machine.env = production;
    const holder = await machine.start(writer);
    const token = await holder.ask('hold', 'x');
    await until('the lock is listed', () => namesInUse(machine.folder).includes('x'));
    const killedAt = performance.now();
    await holder.end('kill');
    const next = await machine.start(reader);
    assert((await next.ask('hold', 'x')) > token, 'The token must increase');
    assertWaitedForLease(performance.now() - killedAt);
  }
}
