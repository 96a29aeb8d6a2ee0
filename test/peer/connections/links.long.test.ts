/**
 * Links between well-behaved peers: dialing, simultaneous dials, redialing, replacement and
 * closing.
 */

import { describe, expect, test } from 'vitest';
import { defaultLinkLimits } from '../../../src/peer/options/limits.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import { microtasks } from '../../../src/sim/world/drain.ts';
import { urlOf } from '../../support/manual-network.ts';
import { LinksWorld, linkedTo, statusOf } from './links-world.ts';

const [a, b] = [peerId('a'), peerId('b')];

/** Returns two linked voters, with their event lists cleared. */
async function linkedPair() {
  const world = new LinksWorld(['a', 'b']);
  const [one, other] = [world.join('a'), world.join('b')];
  await world.advance(1_000);
  expect([linkedTo(one), linkedTo(other)]).toEqual([['b'], ['a']]);
  one.events.length = 0;
  other.events.length = 0;
  return { world, one, other };
}

describe('Connections', () => {
  test('links all voters, with one connection per pair', async () => {
    for (let seed = 0; seed < 50; seed++) {
      const world = new LinksWorld(['a', 'b', 'c', 'd'], seed);
      const peers = world.voters.map((id) => world.join(id));
      await world.advance(1_000);
      for (const peer of peers) {
        expect(linkedTo(peer)).toHaveLength(3);
        expect(peer.refusals).toEqual([]);
      }
      expect(world.network.dials.openCount).toBe(6);
    }
  });

  test('reports the incarnation of a linked peer', async () => {
    const world = new LinksWorld(['a', 'b']);
    const [one, other] = [world.join('a', { incarnation: 7 }), world.join('b', { incarnation: 9 })];
    await world.advance(1_000);
    expect([one.events, other.events]).toEqual([['up b 9'], ['up a 7']]);
  });

  test('keeps one link when two peers dial concurrently, in any message order', async () => {
    for (const [first, second] of [
      ['a', 'b'],
      ['b', 'a'],
    ] as const) {
      for (let seed = 0; seed < 400; seed++) {
        const delivered = seed % 20;
        const world = new LinksWorld(['a', 'b'], seed);
        const early = world.join(first);
        await world.settle();
        // The first peer's dial has failed, and its redial is due. The second dials as it starts.
        world.nowMs += 60;
        const late = world.join(second);
        await Promise.resolve();
        await Promise.resolve();
        await world.network.deliver(delivered);
        early.links.wake();
        await world.settle();
        await world.advance(200);
        expect([early.events, late.events]).toEqual([[`up ${second} 1`], [`up ${first} 1`]]);
        expect(world.network.dials.openCount).toBe(1);
      }
    }
  });

  test('accepts a dial from a peer that its own dials cannot reach', async () => {
    const world = new LinksWorld(['a', 'b']);
    const one = world.join('a', { addresses: new Map([[b, 'ws://dark:7400']]) });
    world.network.silence(one.machine, 'dark');
    await world.settle();
    const other = world.join('b');
    await world.advance(1);
    expect([linkedTo(one), linkedTo(other)]).toEqual([['b'], ['a']]);
  });

  test('carries messages both ways once linked', async () => {
    const { world, one, other } = await linkedPair();
    one.links.send(b, new Uint8Array([1, 2]));
    other.links.send(a, new Uint8Array([3]));
    await world.settle();
    expect(other.events).toEqual(['message a 1,2']);
    expect(one.events).toEqual(['message b 3']);
  });

  test('relinks immediately after a connection breaks', async () => {
    const { world, one, other } = await linkedPair();
    await world.advance(1_000);
    world.network.cut(one.machine, other.machine);
    world.network.mend(one.machine, other.machine);
    await world.advance(1);
    expect(one.events).toEqual(['down b', 'up b 1']);
    expect(other.events).toEqual(['down a', 'up a 1']);
  });

  test('keeps dialing an unreachable peer, and reports the last error', async () => {
    const { world, one, other } = await linkedPair();
    world.network.cut(one.machine, other.machine);
    await world.advance(60_000);
    expect(one.events).toEqual(['down b']);
    expect(statusOf(one, 'b')).toMatchObject({
      state: 'down',
      address: 'ws://b:7400',
      lastError: 'connect ECONNREFUSED ws://b:7400',
    });
    world.network.mend(one.machine, other.machine);
    await world.advance(1_000);
    expect(linkedTo(one)).toEqual(['b']);
  });

  test('times out a dial that gets no response, and retries', async () => {
    const { world, one, other } = await linkedPair();
    world.network.silence(one.machine, other.machine);
    one.links.drop(b, 'Silent');
    other.links.drop(a, 'Silent');
    await world.advance(20_000);
    expect(statusOf(one, 'b')).toMatchObject({
      attempts: 3,
      lastError: 'ws://b:7400 did not respond within 5000 ms',
    });
    expect(one.events).toEqual([]);
    world.network.mend(one.machine, other.machine);
    await world.advance(7_000);
    expect(linkedTo(one)).toEqual(['b']);
  });

  test('backs off from a peer that drops every link immediately', async () => {
    const { world, one, other } = await linkedPair();
    let links = 0;
    for (let count = 0; count < 2_000; count++) {
      if (linkedTo(one).length > 0) {
        links++;
        other.links.drop(a, 'Go away');
      }
      await world.advance(10);
    }
    expect(links).toBeGreaterThan(10);
    expect(links).toBeLessThan(80);
  });

  test('replaces a half-open link that only the other side has closed', async () => {
    const { world, one, other } = await linkedPair();
    world.network.halfOpen('a', 'b', 'b');
    await world.advance(6_000);
    expect([linkedTo(one), linkedTo(other)]).toEqual([['b'], ['a']]);
    expect(one.events).toEqual(['down b', 'up b 1']);
    expect(other.events).toEqual(['down a', 'up a 1']);
  });
});

describe('Connections.drop()', () => {
  test('closes the link without a local down event, and relinks', async () => {
    const { world, one, other } = await linkedPair();
    one.links.drop(b, 'No heartbeat');
    expect(linkedTo(one)).toEqual([]);
    await world.advance(1_000);
    expect(one.events).toEqual(['up b 1']);
    expect(other.events).toEqual(['down a', 'up a 1']);
  });

  test('ignores a peer that is not linked', async () => {
    const { one } = await linkedPair();
    one.links.drop(peerId('c'), 'Never met');
    one.links.send(peerId('c'), new Uint8Array([1]));
    expect(one.events).toEqual([]);
  });
});

describe('Connections.refuse()', () => {
  test('closes the link, reports the refusal, and relinks after a delay', async () => {
    const { world, one } = await linkedPair();
    one.links.refuse(b, 'Sequence is not a number');
    expect(one.refusals).toEqual([
      {
        code: 'malformed',
        detail: 'Sequence is not a number',
        cause: { code: 'other-service', detail: 'Sequence is not a number' },
        peer: 'b',
        remote: expect.any(String),
        byUs: true,
        suppressed: 0,
      },
    ]);
    await world.settle();
    expect(linkedTo(one)).toEqual([]);
    await world.advance(15_000);
    expect(linkedTo(one)).toEqual(['b']);
  });
});

describe('Connections.send()', () => {
  test('reports which links are full, and when one has drained', async () => {
    const { world, one } = await linkedPair();
    one.links.send(b, new Uint8Array(1_000));
    expect([...one.links.full]).toEqual([]);
    one.links.send(b, new Uint8Array(100_000));
    expect([...one.links.full]).toEqual([b]);
    await world.settle();
    expect(one.events).toEqual(['drained']);
    expect([...one.links.full]).toEqual([]);
  });

  test('closes a link whose backlog exceeds backlogBytesMax', async () => {
    const world = new LinksWorld(['a', 'b']);
    const limits = { ...defaultLinkLimits, backlogBytesMax: 1_000 };
    const [one, other] = [world.join('a', { limits }), world.join('b')];
    await world.advance(1_000);
    one.links.send(b, new Uint8Array(900));
    await world.settle();
    expect(linkedTo(one)).toEqual(['b']);
    one.links.send(b, new Uint8Array(900));
    one.links.send(b, new Uint8Array(900));
    one.links.send(b, new Uint8Array(900));
    expect(one.events.at(-1)).toBe('up b 1');
    await world.settle();
    expect(one.events.at(-1)).toBe('down b');
    expect(other.events.at(-1)).toBe('down a');
    expect(statusOf(one, 'b')).toMatchObject({
      lastError: 'Too slow: more than 1000 bytes were unsent (limits.backlogBytesMax)',
    });
  });
});

describe('Connections.close()', () => {
  test('flushes sent messages, disconnects, and emits no more local events', async () => {
    const { world, one, other } = await linkedPair();
    one.links.send(b, new Uint8Array([1]));
    const closed = one.close();
    await world.advance(100);
    await closed;
    expect(other.events).toEqual(['message a 1', 'down a']);
    expect(one.events).toEqual([]);
    expect(one.links.nextWakeMs()).toBeUndefined();
    await world.advance(5_000);
    expect(linkedTo(one)).toEqual([]);
    expect(one.events).toEqual([]);
  });

  test('stops listening and dialing', async () => {
    const { world, one, other } = await linkedPair();
    const closed = Promise.all([one.close(), one.close()]);
    await world.settle();
    await closed;
    await world.advance(10_000);
    expect(statusOf(other, 'a')).toMatchObject({
      state: 'down',
      lastError: 'connect ECONNREFUSED ws://a:7400',
    });
  });

  test('aborts dials and handshakes that are in progress', async () => {
    const world = new LinksWorld(['a', 'b']);
    const one = world.join('a');
    world.join('b');
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    await world.network.deliver(4);
    const closed = one.close();
    await world.settle();
    await closed;
    expect(one.events).toEqual([]);
  });

  test('cancels a start that is in progress', async () => {
    const world = new LinksWorld(['a', 'b']);
    const one = world.join('a');
    await one.close();
    const other = world.join('b');
    await world.advance(1_000);
    expect([one.events, linkedTo(other)]).toEqual([[], []]);
  });
});

describe('Connections.status()', () => {
  test('lists the voters in order, with the link state of each', async () => {
    const world = new LinksWorld(['a', 'b', 'c']);
    const one = world.join('a');
    world.join('b', { incarnation: 5 });
    await world.advance(2_000);
    expect(one.links.status()).toMatchObject([
      { peer: 'b', state: 'up', incarnation: 5, remote: expect.any(String) },
      { peer: 'c', state: 'down', sinceMs: 1_000, address: urlOf('c') },
    ]);
  });

  test('reports no address for a voter with an empty URL, and does not dial it', async () => {
    const world = new LinksWorld(['a', 'b']);
    const one = world.join('a', { addresses: new Map([[b, '']]) });
    await world.advance(2_000);
    expect(statusOf(one, 'b')).toMatchObject({ state: 'down', address: null, attempts: 0 });
    world.join('b');
    await world.advance(2_000);
    expect(linkedTo(one)).toEqual(['b']);
  });
});

describe("a voter's dial to a member", () => {
  const m = peerId('m');
  const mesh = { members: true };

  /** The member has an address for the voter at which nothing listens. */
  async function behindClosedPort() {
    const world = new LinksWorld(['a']);
    const voter = world.join('a', { mesh });
    const addresses = new Map([[a, urlOf(peerId('closed'))]]);
    const member = world.join('m', { mesh, addresses, listens: true });
    await world.advance(1_000);
    return { world, voter, member };
  }

  test('links a member whose own dials fail', async () => {
    const { world, voter, member } = await behindClosedPort();
    expect(linkedTo(member)).toEqual([]);
    voter.links.dialMember(m, urlOf(m));
    voter.links.dialMember(m, urlOf(m));
    await world.advance(1_000);
    expect([voter.events, member.events]).toEqual([['up m 1'], ['up a 1']]);
    expect(world.network.dials.openCount).toBe(1);
  });

  test('times out, and is not repeated', async () => {
    const { world, voter } = await behindClosedPort();
    world.network.silence('a', 'm');
    voter.links.dialMember(m, urlOf(m));
    await world.advance(60_000);
    expect(statusOf(voter, 'm')).toMatchObject({ attempts: 1, cause: { code: 'timeout' } });
    expect(voter.links.nextWakeMs()).toBeUndefined();
  });

  test("keeps one link if it crosses the member's dial, in any message order", async () => {
    for (let seed = 0; seed < 50; seed++) {
      const world = new LinksWorld(['k'], seed);
      const voter = world.join('k', { mesh });
      await world.settle();
      const member = world.join(seed % 2 === 0 ? 'a' : 'z', { mesh, listens: true });
      await microtasks();
      voter.links.dialMember(member.id, urlOf(member.id));
      await world.advance(1_000);
      expect([linkedTo(voter), linkedTo(member)]).toEqual([[member.id], ['k']]);
      expect([...voter.refusals, ...member.refusals]).toEqual([]);
      expect(world.network.dials.openCount).toBe(1);
    }
  });
});
