/**
 * The network API of a scenario: links, partitions, channels and requests to outside services.
 */

import { describe, expect, test } from 'vitest';
import { type Sim, swarm } from '../../../src/sim/index.ts';
import { goalsOf } from '../../support/goals/goals.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { connect, listen } from '../../support/sim-channel.ts';
import { healOnly } from '../../support/sim-internals.ts';

const shortLease = { peer: { lease: 1_000 } };

/** The voters that the peer on this node can reach. */
function reached(sim: Sim, id: string): readonly string[] {
  const { voters } = sim.node(id).peer.status();
  return voters.filter(({ state }) => state === 'voting').map((voter) => voter.id);
}

describe('sim.link()', () => {
  test('hold() delays the messages in one direction until release()', async () => {
    await runSim({}, async (sim) => {
      sim.link('a', 'b').hold();
      sim.link('a', 'c').hold();
      const granted = sim.node('a').peer.acquire('x');
      await sim.sleep(500);
      expect(sim.link('a', 'b').isHeld).toBe(true);
      await expect(Promise.race([granted, Promise.resolve('not yet')])).resolves.toBe('not yet');
      sim.link('a', 'b').release();
      expect((await granted).held).toBe(true);
      expect(sim.now).toBeLessThan(600);
    });
  });

  test('slow() multiplies the latency', async () => {
    await runSim({ network: 1 }, async (sim) => {
      for (const to of ['b', 'c']) sim.link('a', to).slow(100);
      const from = sim.now;
      await sim.node('a').peer.acquire('x');
      expect(sim.now - from).toBeCloseTo(101, 0);
    });
  });

  test('drop() can drop one message of a type, and the link then closes on the gap', async () => {
    const { effects } = await runSim(shortLease, async (sim) => {
      const drop = sim.link('a', 'b').drop('commit').once();
      await using lock = await sim.node('a').peer.acquire('x');
      await sim.sleep(2_000);
      expect(drop.count).toBe(1);
      expect(lock.held).toBe(true);
      expect(goalsOf(sim)).toContain('a link was closed for a gap in its frames');
    });
    expect(effects).toMatchObject({ 'messages lost': expect.any(Number) });
  });

  test.each(['b', 'c'])('drops the commit to %s, whether it votes first or last', async (id) => {
    await runSim(shortLease, async (sim) => {
      const drop = sim.link('a', id).drop('commit');
      const sent = sim.at('commit sent', { node: 'a', with: id });
      await Promise.all([sent, sim.node('a').peer.acquire('x')]);
      await sim.sleep(2_000);
      expect(drop.count).toBe(1);
    });
  });

  test('break() closes the link, and the peers reconnect', async () => {
    await runSim({}, async (sim) => {
      sim.link('a', 'b').break();
      await sim.at('link down', { node: 'a', with: 'b' });
      await sim.at('link up', { node: 'a', with: 'b', timeout: 5_000 });
    });
  });

  test.each([
    ['a', 'a'],
    ['a', 'z'],
    [0, 3],
  ])('rejects a link from %s to %s', async (from, to) => {
    await runSim({}, (sim) => {
      expect(() => sim.link(from, to)).toThrow(
        /^Cannot find the link: (.+, received|unknown node)/,
      );
    });
  });
});

describe('sim.partition()', () => {
  test('separates the given groups from the remaining nodes', async () => {
    await runSim({ nodes: 5, ...shortLease }, async (sim) => {
      const partition = sim.partition([['a', 'b']], { breaks: true });
      await sim.sleep(2_000);
      expect(reached(sim, 'a')).toEqual(['a', 'b']);
      expect(reached(sim, 'e')).toEqual(['c', 'd', 'e']);
      partition.heal();
      await sim.converge(10_000);
      expect(reached(sim, 'a')).toHaveLength(5);
    });
  });

  test('assigns nodes to the positions of a shape in the given order', async () => {
    await runSim({ nodes: 5, ...shortLease }, async (sim) => {
      sim.partition('bridge', { order: ['c', 'a', 'b', 'd', 'e'] });
      await sim.sleep(3_000);
      expect(reached(sim, 'c')).toHaveLength(5);
      expect(reached(sim, 'a')).toEqual(['a', 'b', 'c']);
      expect(reached(sim, 'e')).toEqual(['c', 'd', 'e']);
    });
  });

  test('heals automatically after its duration', async () => {
    await runSim(shortLease, async (sim) => {
      sim.partition('isolate', { for: 3_000 });
      await sim.until(() => reached(sim, 'a').length === 1, { timeout: 2_000 });
      await sim.until(() => reached(sim, 'a').length === 3, { timeout: 10_000 });
      expect(sim.now).toBeGreaterThan(3_000);
    });
  });

  test.each([
    [[['a', 'z']], 'unknown node "z". Use a node id (a, b, c) or an index from 0 to 2'],
    [[['a'], ['a']], 'node "a" is listed more than once. Each node can be in only one group'],
    ['thirds', 'the shape must be one of bridge, halves, '],
    [7, 'expected a shape or groups of nodes, received 7'],
    ['swizzle', 'the swizzle shape requires a duration in the "for" option'],
  ])('rejects %j', async (how, message) => {
    await runSim({}, (sim) => {
      expect(() => Reflect.apply(sim.partition, sim, [how])).toThrow(message);
    });
  });
});

describe('channels between programs', () => {
  test('deliver messages in order, in both directions', async () => {
    await runSim({ network: 'jittery' }, async (sim) => {
      void sim.node('b').run(() => {
        listen(sim, 'sums', async (channel) => {
          let sum = 0;
          for await (const message of channel) {
            sum += Number(message);
            channel.send({ sum });
          }
        });
      });
      const sums = await sim.node('a').run(async ({ sleep }) => {
        await sleep(10);
        const channel = connect(sim, 'b', 'sums');
        for (const value of [1, 2, 3]) channel.send(value);
        const seen = [await channel.receive(), await channel.receive(), await channel.receive()];
        channel.close();
        return seen;
      });
      expect(sums).toEqual([{ sum: 1 }, { sum: 3 }, { sum: 6 }]);
    });
  });

  test('close if the other end crashes, or if no program listens', async () => {
    await runSim({}, async (sim) => {
      void sim.node('b').run(() => listen(sim, 'echo', () => {}));
      const ends = sim.node('a').run(async ({ sleep }) => {
        await sleep(10);
        const channels = ['echo', 'nothing'].map((service) => connect(sim, 'b', service));
        return await Promise.all(
          channels.map((channel) => channel.receive().catch(({ message }) => message)),
        );
      });
      await sim.sleep(100);
      sim.node('b').crash();
      expect(await ends).toEqual([
        'Cannot receive: the channel to b:7400 is closed (Connection lost)',
        'Cannot receive: the channel to b:7400 is closed (connect ECONNREFUSED ws://b:80/nothing)',
      ]);
    });
  });
});

describe('request()', () => {
  test('reaches an outside service with network latency', async () => {
    await runSim({ network: 10 }, async (sim) => {
      const store = new Map<string, number>();
      const before = await sim.node('a').run(async ({ request, now }) => {
        const from = now();
        await request(() => store.set('x', 1));
        return now() - from;
      });
      expect(before).toBeCloseTo(20, 0);
      expect(store.get('x')).toBe(1);
    });
  });

  test('takes effect even if the node has crashed, as a late write', async () => {
    await runSim({ network: 10 }, async (sim) => {
      const writes: string[] = [];
      let isTold = false;
      void sim.node('a').run(async ({ request }) => {
        await request(() => writes.push('a'));
        isTold = true;
      });
      await sim.sleep(5);
      sim.node('a').crash();
      await sim.sleep(100);
      expect([writes, isTold]).toEqual([['a'], false]);
    });
  });

  test('waits while its link is held, and rejects with the error of the service', async () => {
    await runSim({ network: 10 }, async (sim) => {
      sim.link('a', 'outside').hold();
      const failed = sim.node('a').run(({ request }) => {
        return request(() => Promise.reject(new Error('No such row'))).catch(
          ({ message }) => message,
        );
      });
      await sim.sleep(1_000);
      sim.link('a', 'outside').release();
      expect(await failed).toBe('No such row');
      expect(sim.now).toBeGreaterThan(1_000);
    });
  });
});

describe('a hostile link', () => {
  test('does not corrupt, reorder or duplicate the messages of a channel', async () => {
    const faults = swarm({ kinds: ['hostile'], for: 2_000 });
    const { effects } = await runSim(
      { ...shortLease, nodes: 2, faults, seeds: 20 },
      async (sim) => {
        const sent = Array.from({ length: 300 }, (_, at) => at);
        const seen: unknown[] = [];
        await sim.node('b').run(() => {
          listen(sim, 'log', async (channel) => {
            for await (const message of channel) seen.push(message);
          });
        });
        await sim.node('a').run(async ({ sleep }) => {
          const channel = connect(sim, 'b', 'log');
          for (const message of sent) {
            channel.send(message);
            await sleep(10);
          }
        });
        await sim.sleep(1_000);
        expect(seen).toEqual(sent);
      },
    );
    expect(effects['messages repeated']).toBeGreaterThan(0);
  });
});

describe('a channel that is still connecting', () => {
  test('discards its messages on close(), like a client that gives up', async () => {
    await runSim({}, async (sim) => {
      const seen: unknown[] = [];
      await sim.node('b').run(() => {
        listen(sim, 'log', async (channel) => {
          for await (const message of channel) seen.push(message);
          seen.push('closed');
        });
      });
      await sim.node('a').run(() => {
        const channel = connect(sim, 'b', 'log');
        channel.send(1);
        channel.send(2);
        channel.close();
        channel.send(3);
      });
      await sim.sleep(100);
      expect(seen).toEqual([]);
    });
  });

  test('receives a message that the listener sends immediately', async () => {
    await runSim({ seeds: 20 }, async (sim) => {
      await sim.node('b').run(() => {
        listen(sim, 'greet', (channel) => {
          channel.send('hello');
          channel.close();
        });
      });
      const greeting = sim.node('a').run(() => connect(sim, 'b', 'greet').receive());
      expect(await greeting).toBe('hello');
    });
  });
});

test('release() does not speed up a link that healOnly() has already healed', async () => {
  await runSim({ nodes: 2, network: 10 }, async (sim) => {
    sim.link('a', 'b').slow(10);
    healOnly(sim, ['a', 'b']);
    sim.link('a', 'b').release();
    const startedAt = sim.now;
    await sim.node('a').peer.acquire('x');
    expect(sim.now - startedAt).toBeCloseTo(20);
  });
});

test.each([
  ['throws', () => expect.unreachable()],
  ['rejects', () => Promise.reject(new Error('no'))],
])('a listener that %s fails the run, as its program would', async (_, listener) => {
  const run = runSim({}, async (sim) => {
    await sim.node('a').run(() => listen(sim, 'log', listener));
    await sim.node('b').run(() => connect(sim, 'a', 'log'));
    await sim.sleep(100);
  });
  await expect(run).rejects.toMatchObject({ name: 'SimFailure', source: 'node a' });
});

test('the removal of an instance after healOnly fails the run', async () => {
  const run = runSim({ discovery: {} }, async (sim) => {
    healOnly(sim, ['a', 'b']);
    await sim.deployment.remove('c');
  });
  await expect(run).rejects.toMatchObject({ name: 'SimFailure', source: 'scenario' });
});
