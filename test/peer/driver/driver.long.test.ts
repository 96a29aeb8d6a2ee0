/**
 * The driver, which is the loop around the core: what it sends and when, which faults it survives,
 * and how it restarts.
 */

import { afterEach, describe, expect, test, vi } from 'vitest';
import {
  ConfigError,
  InternalError,
  LockLostError,
  PeerClosedError,
} from '../../../src/peer/api/errors.ts';
import { encode } from '../../../src/peer/codec/codec.ts';
import { Connections } from '../../../src/peer/connections/connections.ts';
import { InvariantError } from '../../../src/protocol/model/assert.ts';
import { Node } from '../../../src/protocol/node.ts';
import { errorOf, warningsOf } from '../../support/waiting.ts';
import {
  Disk,
  framesFrom,
  isSettled,
  meshOfThree,
  onePeer,
  openPeer,
  voterOptions,
  World,
} from '../../support/world.ts';

const ids = ['a', 'b', 'c'];

afterEach(() => {
  vi.restoreAllMocks();
});

describe('one event loop turn', () => {
  test('with a few claims batches its messages to each peer', async () => {
    const { world, a } = await meshOfThree();
    const frames = framesFrom(world, 'a');
    await world.run(Promise.all(['x', 'y', 'z'].map((name) => a.acquire(name))));
    // At most two frames: the messages for the three claims are batched.
    expect(frames.filter(({ to }) => to === 'b').length).toBeLessThanOrEqual(2);
  });

  test('with a burst sends the first claims immediately, and the rest at its end', async () => {
    const { world, a } = await meshOfThree({ quorum: 'unanimous' });
    for (const burst of ['first', 'second']) {
      const frames = framesFrom(world, 'a');
      const prepares = () =>
        frames
          .filter(({ to, messages }) => to === 'b' && messages[0]?.type === 'prepare')
          .map(({ messages }) => messages.length);
      const asked = Array.from({ length: 100 }, (_, at) => a.acquire(`${burst}:${at}`));
      expect(prepares()).toEqual([32]);
      await world.run(Promise.all(asked));
      expect(prepares()).toEqual([32, 68]);
    }
  });

  test('with a burst sends nothing early while a socket has a backlog', async () => {
    const { world, a } = await meshOfThree();
    vi.spyOn(Connections.prototype, 'hasBacklog', 'get').mockReturnValue(true);
    const frames = framesFrom(world, 'a');
    const asked = Array.from({ length: 32 }, (_, at) => a.acquire(`${at}`));
    expect(frames).toEqual([]);
    expect(await world.run(Promise.all(asked))).toHaveLength(32);
  });

  test.each([
    [false, ['news', 'caller', 'end of the turn']],
    [true, ['news', 'end of the turn', 'caller']],
  ])('with a grant announces it before the caller runs (backlog: %s)', async (has, order) => {
    const { world, a } = await meshOfThree();
    vi.spyOn(Connections.prototype, 'hasBacklog', 'get').mockReturnValue(has);
    const events = new Set<string>();
    const { send } = Connections.prototype;
    vi.spyOn(Connections.prototype, 'send').mockImplementation(function (
      this: Connections,
      to,
      bytes,
    ) {
      if (a.status().held === 1) events.add(events.has('news') ? 'end of the turn' : 'news');
      send.call(this, to, bytes);
    });
    await world.run(a.acquire('x').then(() => events.add('caller')));
    await world.advance(1);
    expect([...events]).toEqual(order);
  });

  test('sets at most one timer for each peer', async () => {
    const { world, a, b } = await meshOfThree();
    void a.acquire('x', { timeout: 60_000 });
    void b.acquire('x', { timeout: 60_000 });
    await world.advance(20_000);
    expect(world.timers.size).toBe(3);
  });

  test('of an idle peer sends only an occasional keep-alive frame', async () => {
    const { world } = await meshOfThree();
    let count = 0;
    world.network.onSend = () => {
      count++;
    };
    await world.advance(10_000);
    // Each of the three links carries three frames every sixth of a lease: one frame, its echo, and
    // the echo of that echo.
    expect(count).toBeGreaterThanOrEqual(3 * 3 * 5);
    expect(count).toBeLessThanOrEqual(3 * 3 * 7);
  });
});

test('the outputs that a listener causes come after the earlier outputs', async () => {
  const { world, peer } = await onePeer();
  const events: string[] = [];
  for (const name of ['x', 'y']) await peer.acquire(name, { maxHold: 100 });
  const { contended } = await peer.acquire('z');
  contended.addEventListener('abort', () => events.push('contended z'));
  peer.once('lost', () => void peer.acquire('z'));
  peer.on('lost', ({ name }) => void events.push(`lost ${name}`));
  await world.advance(200);
  expect(events).toEqual(['lost x', 'lost y', 'contended z']);
});

describe('data that exceeds the backlog limit of a link', () => {
  const limits = { backlogBytesMax: 100_000 };

  /** Acquires far more locks than fit in a link's backlog, and then restarts each other voter. */
  async function restartVoters() {
    const { world, a, b, c } = await meshOfThree({ limits });
    const names = Array.from({ length: 2_000 }, (_, index) => `${index}`.padEnd(500, 'x'));
    const locks = await world.run(Promise.all(names.map((name) => a.acquire(name))));
    const states: string[] = [];
    a.on('voter', (voter, state) => states.push(`${voter} ${state}`));
    for (const old of [b, c]) {
      void old.close();
      await world.advance(1_500);
      await openPeer(world, { ...voterOptions(old.id, ids), limits });
      await world.advance(15_000);
    }
    return { locks, states };
  }

  test('is sent in chunks, so a restarted voter gets all locks on its first link', async () => {
    const { locks, states } = await restartVoters();
    expect(states).toEqual(
      ['b', 'c'].flatMap((voter) => [
        `${voter} unreachable`,
        `${voter} recovering`,
        `${voter} voting`,
      ]),
    );
    expect(locks.every(({ held }) => held)).toBe(true);
  });
});

describe('a malformed frame', () => {
  test('closes the link to its sender, causes one warning, and loses no lock', async () => {
    const { world, a, b } = await meshOfThree();
    const warnings = warningsOf(b);
    const lock = await world.run(a.acquire('x'));
    let isSpoilt = false;
    world.network.onSend = ({ from, to, bytes }) => {
      if (isSpoilt || from !== 'c' || to !== 'b') return bytes;
      isSpoilt = true;
      return encode(['nonsense']);
    };
    await world.advance(3_000);
    expect(warnings.map(({ type, peer }) => ({ type, peer }))).toEqual([
      { type: 'malformed', peer: 'c' },
    ]);
    expect(lock.held).toBe(true);
    await world.advance(30_000);
    expect(b.status().voters.map(({ state }) => state)).toEqual(['voting', 'voting', 'voting']);
  });
});

describe('a fault in the core', () => {
  function breakCore(): void {
    vi.spyOn(Node.prototype, 'step').mockImplementation(() => {
      throw new InvariantError('Broken invariant: test');
    });
  }

  test('closes the peer: locks are lost, waiters reject, and the process survives', async () => {
    const { world, peer } = await onePeer();
    const onClose = vi.fn();
    peer.on('close', onClose);
    await world.settle();
    const lock = await peer.acquire('x');
    const waiting = errorOf(peer.acquire('x'));
    await world.settle();
    const { signal } = lock;
    breakCore();
    const last = errorOf(peer.acquire('y'));
    expect(await last).toBeInstanceOf(InternalError);
    expect(await waiting).toBe(await last);
    expect(lock.held).toBe(false);
    expect(signal.reason).toBeInstanceOf(LockLostError);
    expect(signal.reason).toMatchObject({ reason: 'failed', cause: await last });
    await world.settle();
    expect(onClose.mock.calls).toEqual([[await last]]);
    await expect(peer.acquire('x')).rejects.toMatchObject({
      code: 'ERR_PEER_CLOSED',
      cause: await last,
    });
    await expect(peer.ready()).rejects.toBe(await last);
    await peer.close();
    expect(world.timers.size).toBe(0);
  });

  test('affects only that peer, and the others continue', async () => {
    const { world, a, b } = await meshOfThree();
    breakCore();
    await expect(a.acquire('x')).rejects.toBeInstanceOf(InternalError);
    vi.restoreAllMocks();
    expect((await world.run(b.acquire('x'))).held).toBe(true);
  });
});

describe('listeners', () => {
  test('that throw or reject are logged, and the other listeners still run', async () => {
    const world = new World();
    const error = vi.fn();
    const logger = { debug() {}, info() {}, warn() {}, error };
    const peer = await openPeer(world, { logger });
    const heard = vi.fn();
    peer.on('lost', () => {
      throw new Error('at once');
    });
    peer.on('lost', async () => {
      throw new Error('later');
    });
    peer.on('lost', heard);
    await peer.acquire('x', { maxHold: 100 });
    await world.advance(200);
    expect(heard).toHaveBeenCalledTimes(1);
    expect(error.mock.calls.map(([fields]) => fields.err.message)).toEqual(['at once', 'later']);
    await expect(peer.acquire('x')).resolves.toMatchObject({ held: true });
  });

  test('run only once with once(), and not at all after off()', async () => {
    const { world, peer } = await onePeer();
    const once = vi.fn();
    const off = vi.fn();
    peer.once('lost', once).on('lost', off).off('lost', off);
    await peer.acquire('x', { maxHold: 100 });
    await peer.acquire('y', { maxHold: 100 });
    await world.advance(200);
    expect(once).toHaveBeenCalledTimes(1);
    expect(off).not.toHaveBeenCalled();
  });
});

describe('with a state file', () => {
  test('the peer saves before it starts and before it votes, so tokens increase', async () => {
    const world = new World();
    const disk = new Disk();
    const peer = await openPeer(world, {}, { storage: disk });
    expect(disk.saves).toBeGreaterThanOrEqual(1);
    const { token } = await world.run(peer.acquire('x'));
    expect(disk.saves).toBeGreaterThanOrEqual(2);
    await peer.close();

    // With the clock set back a year, the state file still makes the token greater.
    const again = await openPeer(world, {}, { storage: disk, wallOffsetMs: -31_536_000_000 });
    expect((await world.run(again.acquire('x'))).token).toBeGreaterThan(token);
    expect(again.status().incarnation).toBeGreaterThan(peer.status().incarnation);
  });

  test('that cannot be written, votes are delayed and a warning is emitted', async () => {
    const world = new World();
    const disk = new Disk();
    const peer = await openPeer(world, {}, { storage: disk });
    const warnings = warningsOf(peer);
    disk.fault = new Error('the disk is full');
    const waiting = peer.acquire('x');
    await world.advance(2_500);
    expect(await isSettled(world, waiting)).toBe(false);
    expect(warnings.map(({ type }) => type)).toEqual(['state-file']);
    expect(warnings[0]?.message).toContain('the disk is full');
    disk.fault = undefined;
    expect((await world.run(waiting, 1_100)).held).toBe(true);
  });

  test('that is corrupt, empty or of an unknown version, a peer does not start', async () => {
    const disk = new Disk();
    disk.bytes = encode({ version: 99 });
    const other = openPeer(new World(), {}, { storage: disk });
    await expect(other).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'stateFile' });
    disk.bytes = Uint8Array.of(0xc1);
    const damaged = openPeer(new World(), {}, { storage: disk });
    await expect(damaged).rejects.toThrow(/a corrupt file/);
    disk.bytes = new Uint8Array();
    const empty = openPeer(new World(), {}, { storage: disk });
    await expect(empty).rejects.toThrow(/points to an empty file\. .* mount its directory/);
  });

  test('that cannot be written at startup, a peer does not start', async () => {
    const world = new World();
    const disk = new Disk();
    disk.fault = new Error('the disk is full');
    const starting = openPeer(world, {}, { storage: disk });
    await expect(starting).rejects.toBeInstanceOf(ConfigError);
    expect(world.timers.size).toBe(0);
  });
});

describe('a peer whose clock was set back across a restart', () => {
  test('restarts with an incarnation above the one that the others know', async () => {
    const { world, a: old } = await meshOfThree();
    await world.run(old.close());
    const place = { wallOffsetMs: -60_000 };
    const a = await openPeer(world, voterOptions('a', ids), place);
    const warnings = warningsOf(a);
    const waiting = a.acquire('x');
    await world.advance(12_000);
    expect(warnings.map(({ type }) => type)).toContain('restarted');
    expect(a.status().incarnation).toBeGreaterThan(old.status().incarnation);
    expect((await waiting).held).toBe(true);
    expect(a.status().state).toBe('ready');
  });
});

describe('a second process with the id of a running process', () => {
  test('closes with a ConfigError, and the first process stays ready', async () => {
    const { world, a } = await meshOfThree();
    const second = await openPeer(world, voterOptions('a', ids));
    const ready = errorOf(second.ready());
    const waiting = errorOf(second.acquire('x'));
    const error = await world.run(ready, 12_000);
    expect(error).toBeInstanceOf(ConfigError);
    expect(error).toMatchObject({ field: 'id', message: expect.stringContaining('a:4') });
    expect(await waiting).toBe(error);
    await expect(second.acquire('x')).rejects.toBeInstanceOf(PeerClosedError);
    expect(a.status().state).toBe('ready');
  });
});
