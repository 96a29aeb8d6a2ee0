/**
 * Closing a peer causes no unhandled rejection for calls that the program does not await. Node
 * would exit with code 1 on such a rejection.
 */

import { afterEach, expect, test, vi } from 'vitest';
import { InternalError, PeerClosedError } from '../../src/peer/api/errors.ts';
import type { MeshPeer } from '../../src/peer/mesh-peer.ts';
import { Node } from '../../src/protocol/node.ts';
import { unhandledDuring, untilAborted } from '../support/waiting.ts';
import { meshOfThree, onePeer, voterOptions, type World } from '../support/world.ts';
import { lead, three } from './elections/elections.ts';

afterEach(() => void vi.restoreAllMocks());

async function closeAll(world: World, peers: readonly MeshPeer[]): Promise<void> {
  await world.run(Promise.all(peers.map((peer) => peer.close())), 1_000);
}

const started: Readonly<Record<string, (peer: MeshPeer) => unknown>> = {
  'election.run()': (peer) => peer.elect('chief').run(({ signal }) => untilAborted(signal)),
  "singleton(…, { per: 'always' })": (peer) => {
    return peer.singleton('poller', ({ signal }) => untilAborted(signal), { per: 'always' });
  },
  'locks.request()': (peer) => peer.locks.request('x', () => new Promise(() => {})),
  'semaphore().request()': (peer) => {
    return peer.semaphore('pool', 2).request(() => new Promise(() => {}));
  },
  'locks.request() that releases early': (peer) => {
    return peer.locks.request('x', ({ contended, signal }) => {
      return untilAborted(AbortSignal.any([contended, signal]));
    });
  },
};

test.each(Object.entries(started))(
  '%s causes no unhandled rejection on close, whether it holds or waits',
  async (_, start) => {
    const { world, peers } = await meshOfThree();
    const unhandled = await unhandledDuring(async () => {
      for (const peer of peers) void start(peer);
      await world.settle();
      expect(peers.reduce((sum, peer) => sum + peer.status().pending, 0)).toBeGreaterThan(0);
      await closeAll(world, peers);
    });
    expect(unhandled).toEqual([]);
  },
);

test('ready() and calls made after close() cause no unhandled rejection', async () => {
  const { world, peer } = await onePeer(voterOptions('a', ['a', 'b', 'c']));
  const job = peer.singleton('nightly', () => {}, { per: 'id', remember: 10_000 });
  const unhandled = await unhandledDuring(async () => {
    void peer.ready();
    await closeAll(world, [peer]);
    void peer.ready();
    void peer.locks.request('x', () => {});
    void job(1);
  });
  expect(unhandled).toEqual([]);
});

test('callers that await their calls get ERR_PEER_CLOSED', async () => {
  const { world, a, b } = await meshOfThree();
  const calls = [a, b].map((peer) => peer.locks.request('x', () => new Promise(() => {})));
  const results = Promise.allSettled(calls);
  await world.settle();
  await closeAll(world, [b, a]);
  for (const result of await results) {
    expect(result).toMatchObject({ status: 'rejected', reason: { code: 'ERR_PEER_CLOSED' } });
  }
  await expect(a.ready()).rejects.toBeInstanceOf(PeerClosedError);
});

test('on close, run() resolves with undefined once its work has settled', async () => {
  const { world, elections, peers } = await three();
  let isDone = false;
  const leads = elections[0].run(async ({ signal }) => {
    await untilAborted(signal);
    isDone = true;
    return 'what nobody hears of';
  });
  await world.settle();
  const waits = elections[1].run(() => 'never begins');
  await world.settle();
  await closeAll(world, peers);
  expect(await Promise.all([leads, waits])).toEqual([undefined, undefined]);
  expect(isDone).toBe(true);
});

test('run() causes an unhandled rejection if an internal error closed the peer', async () => {
  const { world, peer } = await onePeer();
  const unhandled = await unhandledDuring(async () => {
    void peer.elect('chief').run(({ signal }) => untilAborted(signal));
    await world.settle();
    vi.spyOn(Node.prototype, 'step').mockImplementation(() => {
      throw new Error('a fault');
    });
    await expect(peer.acquire('x')).rejects.toBeInstanceOf(InternalError);
    await world.settle();
  });
  expect(unhandled).toEqual([expect.any(InternalError)]);
});

test('election.close() rejects run(), but causes no unhandled rejection', async () => {
  const { world, elections } = await three();
  const [a, b] = elections;
  const unhandled = await unhandledDuring(async () => {
    void a.run(({ signal }) => untilAborted(signal));
    const ends = lead(b);
    await world.settle();
    const closed = [a.close(), b.close()];
    await world.run(Promise.all(closed));
    expect(await ends).toMatchObject({ name: 'AbortError' });
  });
  expect(unhandled).toEqual([]);
});
