/**
 * Links with unexpected peers: unauthenticated clients, misconfigured peers, duplicate IDs and
 * restarted processes.
 */

import { describe, expect, test } from 'vitest';
import { encode } from '../../../src/peer/codec/codec.ts';
import { intervalMs } from '../../../src/peer/connections/refusal-reports.ts';
import { defaultLinkLimits } from '../../../src/peer/options/limits.ts';
import type { Connection } from '../../../src/peer/runtime/transport.ts';
import { peerId } from '../../../src/protocol/model/ids.ts';
import { protocolVersions } from '../../../src/protocol/wire/version.ts';
import { Recorder } from '../../support/transport-suite.ts';
import { LinksWorld, linkedTo, type PeerOfWorld, statusOf } from './links-world.ts';

const leaseMs = 10_000;

describe('two live processes with one id', () => {
  test('the second is refused with both addresses, and reports it once', async () => {
    const world = new LinksWorld(['a', 'b', 'c']);
    const peers = ['a', 'b', 'c'].map((id) => world.join(id, { incarnation: 5 }));
    await world.talk(peers, 4_000);
    const second = world.join('a', { incarnation: 6, machine: 'elsewhere' });
    await world.talk(peers, leaseMs);

    const [first, one, other] = peers;
    expect(linkedTo(second)).toEqual([]);
    expect(second.events.filter((event) => event === 'duplicate')).toHaveLength(1);
    expect(second.refusals.every(({ code, byUs }) => code === 'duplicate' && !byUs)).toBe(true);
    expect(second.refusals.map(({ peer }) => peer).sort()).toEqual(['b', 'c']);
    for (const voter of [one, other]) {
      expect(voter?.refusals).toMatchObject([{ code: 'duplicate', byUs: true, peer: 'a' }]);
      const detail = voter?.refusals[0]?.detail;
      expect(detail).toMatch(/^two processes use the id a\. Peer [bc] sees them at a:\d+ /);
      expect(detail).toMatch(/ and elsewhere:\d+\. Give each process its own id$/);
    }
    const undisturbed = first?.events.filter((event) => !event.startsWith('message'));
    expect(new Set(undisturbed)).toEqual(new Set(['up b 5', 'up c 5']));
  });

  test('the second reports no duplicate before half a lease has passed', async () => {
    const world = new LinksWorld(['a', 'b']);
    const peers = ['a', 'b'].map((id) => world.join(id));
    await world.talk(peers, 4_000);
    const second = world.join('a', { incarnation: 6, machine: 'elsewhere' });
    await world.talk(peers, leaseMs / 2 - leaseMs / 5);
    expect(second.events).toEqual(['refused by b duplicate']);
  });
});

describe('a restarted peer', () => {
  test('is linked immediately if its old connections have closed', async () => {
    const world = new LinksWorld(['a', 'b']);
    const [first, other] = [world.join('a'), world.join('b')];
    await world.advance(2_000);
    world.crash(first);
    await world.settle();
    world.join('a', { incarnation: 2 });
    await world.advance(10);
    expect(other.events).toEqual(['up a 1', 'down a', 'up a 2']);
  });

  test('is linked within half a lease if its old host is unresponsive', async () => {
    for (const seed of [1, 2, 3, 4, 5]) {
      const world = new LinksWorld(['a', 'b', 'c'], seed);
      const peers = ['a', 'b', 'c'].map((id) => world.join(id));
      await world.talk(peers, 4_000);
      const [first, ...others] = peers;
      if (first !== undefined) world.kill(first);
      const again = world.join('a', { incarnation: 2, machine: 'elsewhere' });
      await world.talk(others, leaseMs / 2);
      expect(linkedTo(again)).toEqual(['b', 'c']);
      expect(again.events).not.toContain('duplicate');
      for (const other of others) {
        const about = other.events.filter((event) => /(up|down) a/.test(event));
        expect(about).toEqual(['up a 1', 'down a', 'up a 2']);
      }
    }
  });

  test('with an older incarnation is refused, and receives the newest incarnation', async () => {
    const world = new LinksWorld(['a', 'b']);
    const [first, other] = [world.join('a', { incarnation: 9 }), world.join('b')];
    await world.advance(2_000);
    world.crash(first);
    await world.settle();
    const again = world.join('a', { incarnation: 8 });
    await world.advance(20_000);
    expect(again.events.filter((event) => event.startsWith('stale'))).toEqual(['stale 9']);
    expect(linkedTo(again)).toEqual([]);
    expect(other.refusals[0]).toMatchObject({ code: 'stale-incarnation', byUs: true, peer: 'a' });
    void again.close();
    await world.settle();
    world.join('a', { incarnation: 10 });
    await world.advance(20_000);
    expect(linkedTo(other)).toEqual(['a']);
  });
});

describe('misconfigured peers', () => {
  test('with different secrets refuse each other, and report it once per interval', async () => {
    const world = new LinksWorld(['a', 'b']);
    const one = world.join('a', { secrets: ['one secret'] });
    const other = world.join('b', { secrets: ['other secret'] });
    await world.advance(intervalMs - 1_000);
    expect([linkedTo(one), linkedTo(other)]).toEqual([[], []]);
    for (const peer of [one, other]) {
      expect(peer.refusals.filter(({ byUs }) => byUs)).toMatchObject([
        { code: 'secret', suppressed: 0 },
      ]);
      expect(peer.refusals.filter(({ byUs }) => !byUs)).toHaveLength(1);
    }
    await world.advance(intervalMs);
    const later = one.refusals.filter(({ byUs }) => byUs).slice(1);
    expect(later).toHaveLength(1);
    expect(later[0]?.suppressed).toBeGreaterThan(2);
    expect(statusOf(one, 'b')).toMatchObject({
      lastError:
        'this peer refused it (secret): b failed authentication: ' +
        'the secret must be the same on both peers',
    });
  });

  test('with different leases refuse each other, naming the option and both values', async () => {
    const world = new LinksWorld(['a', 'b']);
    const one = world.join('a', { mesh: { leaseMs: 3_000 } });
    const other = world.join('b');
    await world.advance(1_000);
    const details = [...one.refusals, ...other.refusals].map(({ detail }) => detail);
    expect(details.length).toBeGreaterThan(1);
    for (const detail of details) expect(detail).toMatch(/^the option lease is .*3000/);
  });

  test('link once the mismatch is fixed', async () => {
    const world = new LinksWorld(['a', 'b']);
    const one = world.join('a', { mesh: { leaseMs: 3_000 } });
    const other = world.join('b');
    await world.advance(30_000);
    world.crash(one);
    world.join('a', { incarnation: 2 });
    await world.advance(10);
    expect(linkedTo(other)).toEqual(['a']);
  });

  test('are refused if a URL leads to the wrong peer', async () => {
    const world = new LinksWorld(['a', 'b']);
    const wrong = new Map([[peerId('b'), 'ws://a:7400']]);
    const one = world.join('a', { addresses: wrong });
    await world.advance(1_000);
    expect(one.refusals.map(({ code }) => code)).toEqual(['wrong-peer', 'wrong-peer']);
    expect(one.refusals.find(({ byUs }) => byUs)?.detail).toBe(
      'The connecting peer also has the id a. Check the ids and URLs',
    );
  });
});

describe('an unauthenticated client', () => {
  /** Returns two linked peers, and a function that dials b as an unauthenticated client. */
  async function besieged() {
    const world = new LinksWorld(['a', 'b']);
    const peers = [world.join('a'), world.join('b')] as const;
    await world.advance(1_000);
    const dial = async (): Promise<{ connection: Connection; events: Recorder }> => {
      const connection = world.network.join('stranger').dial('ws://b:7400');
      const events = new Recorder();
      connection.attach(events);
      await world.settle();
      return { connection, events };
    };
    return { world, peers, victim: peers[1], dial };
  }

  test('that sends garbage is refused and reported once, and the other links stay up', async () => {
    const { world, victim, dial } = await besieged();
    for (let count = 0; count < 50; count++) {
      const { connection, events } = await dial();
      connection.send(Buffer.from('garbage'));
      await world.settle();
      expect(events.events).toEqual(['open', 'message', 'close']);
    }
    expect(victim.events).toEqual(['up a 1', 'refused null malformed']);
    expect(linkedTo(victim)).toEqual(['a']);
  });

  test('that sends an oversized message is refused and reported', async () => {
    const { world, victim, dial } = await besieged();
    const { connection, events } = await dial();
    connection.send(new Uint8Array(2 * 1024 * 1024));
    await world.settle();
    expect(events.events).toEqual(['open', 'close']);
    expect(victim.refusals).toMatchObject([
      { code: 'malformed', detail: 'Max payload size exceeded', peer: null, byUs: true },
    ]);
  });

  test('that sends nothing is disconnected and reported at the handshake timeout', async () => {
    const { world, victim, dial } = await besieged();
    const { events } = await dial();
    await world.advance(4_999);
    expect(events.events).toEqual(['open']);
    await world.advance(1);
    await world.settle();
    expect(events.events).toEqual(['open', 'close']);
    expect(victim.refusals).toMatchObject([{ code: 'timeout', peer: null }]);
  });

  test('that replays a recorded handshake is refused', async () => {
    const world = new LinksWorld(['a', 'b']);
    const seen: Uint8Array[] = [];
    world.network.onSend = ({ from, bytes }) => {
      if (from === 'a') seen.push(Uint8Array.from(bytes));
    };
    const one = world.join('a');
    await world.settle();
    const victim = world.join('b', { addresses: new Map() });
    await world.advance(1_000);
    expect(linkedTo(victim)).toEqual(['a']);
    expect(seen.length).toBe(2);
    world.crash(one);
    await world.settle();

    const connection = world.network.join('stranger').dial('ws://b:7400');
    const events = new Recorder();
    connection.attach(events);
    await world.settle();
    for (const bytes of seen) {
      connection.send(bytes);
      await world.settle();
    }
    expect(events.events).toEqual(['open', 'message', 'message', 'close']);
    expect(victim.refusals).toMatchObject([{ code: 'secret', peer: 'a', byUs: true }]);
    expect(linkedTo(victim)).toEqual([]);
  });

  test('cannot make a peer think that it is a duplicate, or stale', async () => {
    const [{ world, victim, dial }, { min, max }] = [await besieged(), protocolVersions];
    for (let count = 0; count < 100; count++) {
      const { connection } = await dial();
      const greeting = encode([min, max, 'a', 9, new Uint8Array(32)]);
      connection.send(encode(['lockmesh', 'greet', greeting, []]));
      await world.settle();
      connection.send(encode(['lockmesh', 'refuse', encode(['duplicate', 'x', 99]), []]));
      await world.advance(100);
    }
    expect(victim.events).toEqual(['up a 1', 'refused by a malformed']);
  });

  test('cannot keep peers out by opening many connections', async () => {
    const world = new LinksWorld(['a', 'b']);
    const victim = world.join('b', { addresses: new Map() });
    await world.settle();
    for (let count = 0; count < 500; count++) {
      world.network.join('stranger').dial('ws://b:7400');
    }
    await world.settle();
    expect(world.network.dials.openCount).toBe(64);
    world.join('a');
    await world.advance(1_000);
    expect(linkedTo(victim)).toEqual(['a']);
    expect(victim.refusals).toHaveLength(1);
  });

  test('counts toward the limit until its connection closes, even if refused', async () => {
    const { world, dial } = await besieged();
    for (let count = 0; count < 200; count++) {
      const { connection } = await dial();
      connection.send(Buffer.from('garbage'));
    }
    expect(world.network.dials.openCount).toBeLessThan(65);
  });
});

describe('a linked peer', () => {
  test('that sends an oversized message is dropped, reported, and relinked later', async () => {
    const world = new LinksWorld(['a', 'b']);
    const [one, other] = [world.join('a'), world.join('b')];
    await world.advance(2_000);
    one.links.send(peerId('b'), new Uint8Array(2 * 1024 * 1024));
    await world.settle();
    expect(other.refusals).toMatchObject([{ code: 'malformed', peer: 'a', byUs: true }]);
    expect(other.events).toContain('down a');
    await world.advance(10_000);
    expect(linkedTo(other)).toEqual(['a']);
  });
});

describe('members', () => {
  const mesh = { members: true };

  async function withMembers(): Promise<{ world: LinksWorld; peers: readonly PeerOfWorld[] }> {
    const world = new LinksWorld(['a', 'b']);
    const peers = ['a', 'b', 'm', 'n'].map((id) => world.join(id, { mesh }));
    await world.advance(1_000);
    return { world, peers };
  }

  test('are linked to all voters and to no other member', async () => {
    const { peers } = await withMembers();
    expect(peers.map((peer) => [...linkedTo(peer)].sort())).toEqual([
      ['b', 'm', 'n'],
      ['a', 'm', 'n'],
      ['a', 'b'],
      ['a', 'b'],
    ]);
  });

  test('are refused if the members option is false, and both sides report it', async () => {
    const world = new LinksWorld(['a', 'b']);
    const [voter, member] = [world.join('a'), world.join('m')];
    await world.advance(1_000);
    const detail =
      'm is not among the voters a b, and members is false. ' +
      'Check its id, or restart the voters with members: true, one at a time';
    expect(voter.refusals).toMatchObject([{ code: 'not-a-member', byUs: true, detail }]);
    expect(member.refusals).toMatchObject([{ code: 'not-a-member', byUs: false, detail }]);
  });

  test('are refused beyond membersMax, and forgotten once they have left', async () => {
    const world = new LinksWorld(['a', 'b']);
    const limits = { ...defaultLinkLimits, membersMax: 2 };
    const voter = world.join('a', { mesh, limits });
    const [first] = ['m', 'n'].map((id) => world.join(id, { mesh }));
    await world.advance(1_000);
    const third = world.join('o', { mesh });
    await world.advance(1_000);
    expect(voter.refusals).toMatchObject([{ code: 'crowded', peer: 'o' }]);
    expect(new Set(linkedTo(voter))).toEqual(new Set(['m', 'n']));

    void first?.close();
    await world.advance(2_000);
    expect(linkedTo(third)).toEqual(['a']);
    expect(voter.links.status().map(({ peer }) => peer)).toEqual(['b', 'n', 'o']);
  });
});
