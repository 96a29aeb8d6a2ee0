/**
 * The lifecycle of a peer: how it becomes ready, what it reports, and how it closes.
 */

import { describe, expect, test, vi } from 'vitest';
import { PeerClosedError } from '../../src/peer/api/errors.ts';
import type { Peer } from '../../src/peer/api/peer.ts';
import { urlOf } from '../support/manual-network.ts';
import { errorOf, warningsOf } from '../support/waiting.ts';
import {
  isSettled,
  meshOf,
  meshOfThree,
  onePeer,
  openPeer,
  voterOptions,
  World,
} from '../support/world.ts';

const ids = ['a', 'b', 'c'];

describe('ready()', () => {
  test('waits for a quorum, and the peer emits the ready event once', async () => {
    const { world, peer: a } = await onePeer(voterOptions('a', ['a', 'b']));
    const onReady = vi.fn();
    a.on('ready', onReady);
    const ready = a.ready();
    expect(await isSettled(world, ready)).toBe(false);
    expect(a.status().state).toBe('starting');
    await openPeer(world, voterOptions('b', ['a', 'b']));
    await world.run(ready, 2_000);
    expect(onReady).toHaveBeenCalledTimes(1);
  });

  test('of a restarted voter waits until that voter votes, even with a quorum', async () => {
    const world = new World();
    const open = (id: string): Promise<Peer> => {
      return openPeer(world, { ...voterOptions(id, ids), members: true, lease: 4_000 });
    };
    const [old, b] = [await open('a'), await open('b'), await open('c')];
    await world.advance(4_000);
    await old.ready();
    // An unresponsive member with a lock makes the voter wait a full lease (rule 16.12).
    const m = await open('m');
    await world.run(m.acquire('y'));
    world.network.silence('m', ...ids);
    await world.run(old.close(), 1_000);
    const a = await open('a');
    const onReady = vi.fn();
    a.on('ready', onReady);
    const ready = a.ready();
    await world.advance(2_000);
    expect(a.status().voters.map(({ state }) => state)).toEqual(['recovering', 'voting', 'voting']);
    expect(await isSettled(world, ready)).toBe(false);
    expect(a.status().state).toBe('starting');
    expect(b.status().state).toBe('ready');
    // The other voters still grant the restarted voter's claims.
    expect((await world.run(a.acquire('x'))).held).toBe(true);
    expect(onReady).not.toHaveBeenCalled();
    await world.run(ready, 2_000);
    expect(onReady).toHaveBeenCalledTimes(1);
    expect(a.status().state).toBe('ready');
  });

  test('rejects when its signal aborts', async () => {
    const { peer: a } = await onePeer(voterOptions('a', ids));
    const controller = new AbortController();
    const ready = a.ready({ signal: controller.signal });
    controller.abort('enough');
    await expect(ready).rejects.toBe('enough');
  });

  test('rejects when the peer closes', async () => {
    const { peer: a } = await onePeer(voterOptions('a', ids));
    const ready = a.ready();
    void a.close();
    await expect(ready).rejects.toBeInstanceOf(PeerClosedError);
  });
});

describe('close()', () => {
  test('rejects new and waiting claims, and aborts the holders', async () => {
    const { world, a, b } = await meshOfThree();
    const held = await world.run(a.acquire('x'));
    const waiting = errorOf(a.acquire('x'));
    const next = b.acquire('x');
    await world.settle();
    const { signal } = held;
    const closed = a.close();
    expect(signal.reason).toBeInstanceOf(PeerClosedError);
    expect(held.held).toBe(false);
    expect(await waiting).toBeInstanceOf(PeerClosedError);
    await expect(a.acquire('y')).rejects.toBeInstanceOf(PeerClosedError);
    void held.release();
    await world.run(closed);
    // No time has passed, so the release was sent before the links closed.
    expect((await next).held).toBe(true);
    expect(a.status().state).toBe('closed');
  });

  test('leaves no timer behind', async () => {
    const { world, a, b, c } = await meshOfThree();
    await world.run(Promise.all([a.close(), b.close(), c.close()]));
    expect(world.timers.size).toBe(0);
  });

  test('waits for the holders while it drains', async () => {
    const { world, peer } = await onePeer();
    const lock = await peer.acquire('x');
    const closed = peer.close({ drain: 1_000 });
    await world.advance(500);
    expect(lock.held).toBe(true);
    expect(peer.status().state).toBe('closing');
    await expect(peer.acquire('y')).rejects.toBeInstanceOf(PeerClosedError);
    await lock.release();
    await world.run(closed);
    expect(lock.signal.aborted).toBe(false);
    expect(world.timers.size).toBe(0);
  });

  test('returns the same promise when called again, and backs await using', async () => {
    const { peer } = await onePeer();
    expect(peer.close()).toBe(peer.close({ drain: 5 }));
    await peer[Symbol.asyncDispose]();
    expect(peer.status().state).toBe('closed');
  });

  test('emits the close event', async () => {
    const { world, peer } = await onePeer();
    const onClose = vi.fn();
    peer.on('close', onClose);
    await world.settle();
    await peer.close();
    expect(onClose.mock.calls).toEqual([[undefined]]);
  });
});

describe('events', () => {
  test('from startup reach listeners that are added right after it', async () => {
    const { world, peer } = await onePeer();
    const onReady = vi.fn();
    peer.on('ready', onReady);
    await world.settle();
    expect(onReady).toHaveBeenCalledTimes(1);
  });

  test('report voters that become unreachable, and the loss of the quorum', async () => {
    const { world, a } = await meshOfThree();
    const onVoter = vi.fn();
    const onUnready = vi.fn();
    a.on('voter', onVoter).on('unready', onUnready);
    world.network.cut('a', 'b');
    await world.settle();
    expect(onVoter.mock.calls).toEqual([['b', 'unreachable']]);
    expect(onUnready).not.toHaveBeenCalled();
    world.network.cut('a', 'c');
    await world.settle();
    expect(onUnready).toHaveBeenCalledTimes(1);
    expect(a.status().state).toBe('unready');
  });

  test('include a warning for a mesh of two voters', async () => {
    const { world, peer: a } = await onePeer(voterOptions('a', ['a', 'b']));
    const warnings = warningsOf(a);
    await world.settle();
    expect(warnings.map(({ type }) => type)).toEqual(['two-voters']);
  });

  test('report a lost lock after its signal has aborted', async () => {
    const { world, peer } = await onePeer();
    const lock = await peer.acquire('x', { maxHold: 100 });
    const order: string[] = [];
    lock.signal.addEventListener('abort', () => order.push('signal'));
    peer.on('lost', (lost, error) => order.push(`event ${lost === lock} ${error.reason}`));
    await world.advance(200);
    expect(order).toEqual(['signal', 'event true max-hold']);
  });
});

describe('status()', () => {
  test('reports why a voter is unreachable', async () => {
    const { world, a } = await meshOfThree();
    world.network.cut('a', 'b');
    await world.advance(1_000);
    const [self, other] = a.status().voters;
    expect(self).toMatchObject({ id: 'a', self: true, state: 'voting', url: null, reason: null });
    expect(other).toMatchObject({ id: 'b', self: false, state: 'unreachable', url: urlOf('b') });
    expect(other?.reason).toContain('ECONNREFUSED');
  });

  test('names the members that are linked', async () => {
    const { a, m } = await meshOf(['a', 'm']);
    expect(a.status().members).toEqual(['m']);
    expect(m.status().state).toBe('ready');
  });
});
