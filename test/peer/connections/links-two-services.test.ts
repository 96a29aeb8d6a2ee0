/**
 * Two services use the same mesh name, secret and IDs. A voter of one service runs at the former
 * address of a voter of the other service.
 */

import { expect, test } from 'vitest';
import { type PeerId, peerId } from '../../../src/protocol/model/ids.ts';
import { LinksWorld, linkedTo } from './links-world.ts';

const leaseMs = 10_000;

/** Maps the voters a, b and c of a service to URLs on these hosts. */
function at(...urls: readonly [string, string, string]): ReadonlyMap<PeerId, string> {
  return new Map(urls.map((url, index) => [peerId('abc'.charAt(index)), `ws://${url}:7400`]));
}

const [orders, mails] = [at('o1', 'o2', 'shared'), at('m1', 'm2', 'shared')];

test.each([1, 2, 3, 4, 5])('two services stay apart and warn (seed %i)', async (seed) => {
  const world = new LinksWorld(['a', 'b', 'c'], seed);
  const [olderA, olderB] = [
    world.join('a', { machine: 'o1', addresses: orders }),
    world.join('b', { machine: 'o2', addresses: orders }),
  ];
  const [a, b] = [
    world.join('a', { machine: 'm1', addresses: at('m1', 'm2', 'm3'), incarnation: 2 }),
    world.join('b', { machine: 'm2', addresses: at('m1', 'm2', 'm3'), incarnation: 2 }),
  ];
  await world.talk([olderA, olderB, a, b], leaseMs);
  const c = world.join('c', { machine: 'shared', addresses: mails, incarnation: 2 });
  const all = [olderA, olderB, a, b, c];
  await world.talk(all, 6 * leaseMs);

  expect(all.map(linkedTo)).toEqual([['b'], ['a'], ['b', 'c'], ['a', 'c'], ['a', 'b']]);
  for (const { events } of all) {
    expect(events).not.toContain('duplicate');
    expect(events.filter((event) => event.startsWith('stale'))).toEqual([]);
  }
  for (const { refusals } of [olderA, olderB, c]) {
    expect(refusals[0]).toMatchObject({
      code: 'wrong-peer',
      detail: expect.stringMatching(
        new RegExp(
          '^[ab] at o\\d:\\d+ has different voter addresses than c\\. ' +
            'The two peers may belong to different ',
        ),
      ),
    });
  }
});

test('the expected voter replaces a linked voter from a different service', async () => {
  const world = new LinksWorld(['a', 'b', 'c']);
  const foreign = world.join('a', { machine: 'o1', addresses: orders, incarnation: 9 });
  const c = world.join('c', { machine: 'shared', addresses: mails });
  await world.talk([foreign, c], 3 * leaseMs);
  expect(c.events).toContain('up a 9');
  const expected = world.join('a', { machine: 'm1', addresses: mails, incarnation: 2 });
  await world.talk([foreign, c, expected], 3 * leaseMs);
  expect(linkedTo(expected)).toEqual(['c']);
  expect(linkedTo(foreign)).toEqual([]);
  expect([...foreign.events, ...expected.events]).not.toContain('duplicate');
});

test('voters link promptly if each uses its own URLs for the others', async () => {
  const world = new LinksWorld(['a', 'b', 'c']);
  const peers = ['a', 'b', 'c'].map((id) => {
    const addresses = new Map(world.voters.map((to) => [to, `ws://${to}:7400/from-${id}`]));
    return world.join(id, { addresses });
  });
  await world.advance(leaseMs / 10);
  expect(peers.map(linkedTo)).toEqual([
    ['b', 'c'],
    ['a', 'c'],
    ['a', 'b'],
  ]);
  expect(peers.flatMap(({ refusals }) => refusals)).toEqual([]);
});

test('voters of one mesh link after a lease if only one can dial the other', async () => {
  const world = new LinksWorld(['a', 'b', 'c']);
  const a = world.join('a', { addresses: at('a', 'b', 'c') });
  const b = world.join('b', { addresses: at('x', 'b', 'y') });
  const c = world.join('c', { addresses: at('v', 'w', 'c') });
  await world.talk([a, b, c], leaseMs / 2);
  expect(linkedTo(a)).toEqual([]);
  await world.talk([a, b, c], 2 * leaseMs);
  expect([a, b, c].map(linkedTo)).toEqual([['b', 'c'], ['a'], ['a']]);
});

test('a peer that is linked to a quorum stays open if one voter calls it a duplicate', async () => {
  const world = new LinksWorld(['a', 'b', 'c', 'd', 'e']);
  const others = ['b', 'c', 'd', 'e'].map((id) => world.join(id));
  world.network.cut('first', 'b', 'c', 'd');
  const first = world.join('a', { machine: 'first' });
  await world.talk([first, ...others], leaseMs);
  const second = world.join('a', { incarnation: 2 });
  await world.talk([first, second, ...others], 3 * leaseMs);
  expect(linkedTo(second)).toEqual(['b', 'c', 'd']);
  expect(second.events).toContain('refused by e duplicate');
  expect(second.events).not.toContain('duplicate');
});
