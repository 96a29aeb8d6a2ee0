/**
 * The faults that a scenario can apply to a node, and their effect on its programs.
 */

import { describe, expect, test } from 'vitest';
import { type SimProcess, swarm } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { connect, listen } from '../../support/sim-channel.ts';
import { sizesOf } from '../../support/sim-internals.ts';

const shortLease = { peer: { lease: 1_000 } };

describe('crash()', () => {
  test('discards the program, whose pending calls never return, until a restart', async () => {
    await runSim(shortLease, async (sim) => {
      const lines: string[] = [];
      const node = sim.node('a');
      void node.run(async ({ sleep, peer }) => {
        lines.push('begins');
        const lock = await peer.acquire('x');
        await sleep(1_000);
        lines.push(`held: ${lock.held}`);
      });
      await sim.sleep(500);
      const before = node.peer;
      node.crash();
      expect(node.isUp).toBe(false);
      expect(() => node.peer).toThrow('Cannot use the peer on node a: the node is down');
      await sim.sleep(5_000);
      expect(lines).toEqual(['begins']);
      expect(await node.restart()).not.toBe(before);
      await sim.sleep(5_000);
      expect(lines).toEqual(['begins', 'begins', 'held: true']);
    });
  });

  test('keeps the disk, unless it is wiped', async () => {
    const nodes = ['a', 'b', 'c'].map((id) => ({ id, disk: true, clock: { offset: 0 } }));
    const tokens = async (disk: 'last write kept' | 'wiped'): Promise<number[]> => {
      const seen: number[] = [];
      await runSim({ nodes, ...shortLease }, async (sim) => {
        const take = async (): Promise<void> => {
          await using lock = await sim.node('a').peer.acquire('x');
          seen.push(lock.token);
        };
        await take();
        for (const node of sim.nodes) {
          node.crash({ disk });
          node.clock.jump(-3_600_000);
        }
        await Promise.all(sim.nodes.map((node) => node.restart()));
        await take();
      });
      return seen;
    };
    const [first = 0, second = 0] = await tokens('last write kept');
    expect(second).toBeGreaterThan(first);
    const [before = 0, after = 0] = await tokens('wiped');
    expect(after).toBeLessThan(before);
  });

  test('makes sizesOf() throw', async () => {
    await runSim(shortLease, async (sim) => {
      const node = sim.node('a');
      const lock = await node.peer.acquire('x');
      expect(sizesOf(node)).toMatchObject({ rounds: 1, entries: 1, sessions: 3 });
      await lock.release();
      expect(sizesOf(node)).toMatchObject({ rounds: 0, entries: 0, sessions: 3 });
      node.crash();
      expect(() => sizesOf(node)).toThrow('Node a is down');
    });
  });

  test('does not notify the other peers if the network option is silent', async () => {
    await runSim(shortLease, async (sim) => {
      const seen = (): string | undefined => {
        return sim
          .node('b')
          .peer.status()
          .voters.find(({ id }) => id === 'a')?.state;
      };
      sim.node('a').crash({ network: 'silent' });
      await sim.sleep(200);
      expect(seen()).toBe('voting');
      await sim.sleep(1_000);
      expect(seen()).toBe('unreachable');
    });
  });
});

describe('pause()', () => {
  test('fires timers late, in one burst', async () => {
    await runSim(shortLease, async (sim) => {
      const wokenAt: number[] = [];
      void sim.node('a').run(async ({ sleep, peer }) => {
        const lock = await peer.acquire('x');
        await Promise.all([300, 100, 200].map((ms) => sleep(ms).then(() => wokenAt.push(sim.now))));
        await sleep(1);
        wokenAt.push(lock.held ? 1 : 0);
      });
      await sim.sleep(50);
      sim.node('a').pause(5_000);
      const endsAt = sim.now + 5_000;
      await sim.sleep(4_999);
      expect(wokenAt).toEqual([]);
      expect(sim.node('a').isPaused).toBe(true);
      await sim.sleep(100);
      expect(wokenAt).toEqual([endsAt, endsAt, endsAt, 0]);
    });
  });

  test('ends with resume(), and with sim.heal()', async () => {
    await runSim({}, async (sim) => {
      for (const end of [() => sim.node('a').resume(), () => sim.heal()]) {
        sim.node('a').pause();
        await sim.sleep(100);
        expect(sim.node('a').isPaused).toBe(true);
        end();
        expect(sim.node('a').isPaused).toBe(false);
      }
    });
  });
});

describe('the clocks of a node', () => {
  test('stop while it is suspended, except for the wall clock', async () => {
    await runSim({}, async (sim) => {
      const { clock } = sim.node('a');
      const [monotonic, wall] = [clock.monotonic, clock.wall];
      sim.node('a').suspend(90_000);
      await sim.sleep(90_000);
      expect(clock.monotonic).toBe(monotonic);
      expect(clock.wall).toBeCloseTo(wall + 90_000, 3);
    });
  });

  test('jump, drift and freeze', async () => {
    const nodes = [{ id: 'a', clock: { offset: 0, drift: 0 } }];
    await runSim({ nodes }, async (sim) => {
      const { clock } = sim.node('a');
      const wall = clock.wall;
      clock.jump(-3_600_000);
      expect(clock.wall).toBe(wall - 3_600_000);
      clock.drift(100_000);
      const monotonic = clock.monotonic;
      await sim.sleep(1_000);
      expect(clock.monotonic - monotonic).toBeCloseTo(1_100, 3);
      let isAwake = false;
      void sim.node('a').run(async ({ sleep }) => {
        await sleep(10);
        isAwake = true;
      });
      clock.freeze();
      await sim.sleep(1_000);
      expect(isAwake).toBe(false);
      clock.thaw();
      await sim.until(() => isAwake, { timeout: 10 });
    });
  });

  test('may break exclusion beyond the assumed drift, without failing the run', async () => {
    const double = runSim(shortLease, async (sim) => {
      const lock = await sim.node('a').peer.acquire('x');
      for (const id of ['b', 'c']) sim.node(id).clock.drift(500_000);
      sim.partition([['a']]);
      await sim.node('b').peer.acquire('x');
      expect(lock.held).toBe(true);
    });
    await expect(double).resolves.toMatchObject({ grants: 2 });
  });
});

describe('stop() and restart()', () => {
  test('abort the signal of each program, and start the programs again', async () => {
    await runSim({}, async (sim) => {
      const lines: string[] = [];
      const service = async ({ id, peer, signal }: SimProcess): Promise<void> => {
        await using lock = await peer.acquire(`of ${id}`);
        lines.push(`${id} begins`);
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        lines.push(`${id} ends, held: ${lock.held}`);
      };
      for (const node of sim.nodes) void node.run(service);
      await sim.sleep(100);
      for (const node of sim.nodes) {
        lines.length = 0;
        await node.restart();
        await sim.sleep(100);
        expect(lines).toEqual([`${node.id} ends, held: true`, `${node.id} begins`]);
      }
    });
  });

  test('do not fail the run if a call of a program is rejected as its peer closes', async () => {
    await runSim({}, async (sim) => {
      await sim.node('b').peer.acquire('x');
      void sim.node('a').run(({ peer }) => peer.acquire('x'));
      await sim.sleep(100);
      await sim.node('a').stop({ drain: 100 });
      expect(sim.node('a').isUp).toBe(false);
    });
  });
});

describe('run()', () => {
  test('gives each program the clocks and the random source of its node', async () => {
    await runSim({}, async (sim) => {
      const seen = await sim.node('a').run(async ({ id, now, random, sleep, wall }) => {
        const [from, fromWall] = [now(), wall()];
        await sleep(100);
        return { id, took: now() - from, tookWall: wall() - fromWall, chance: random() };
      });
      expect(seen.id).toBe('a');
      expect(seen.took).toBeCloseTo(100, 0);
      expect(seen.tookWall).toBeCloseTo(100, 0);
      expect(seen.chance).toBeGreaterThanOrEqual(0);
      expect(seen.chance).toBeLessThan(1);
    });
  });

  test('lets a signal abort a sleep', async () => {
    await runSim({ nodes: 1 }, async (sim) => {
      const reason = await sim.node('a').run(async ({ peer, sleep }) => {
        const lock = await peer.acquire('x', { maxHold: 50 });
        return await sleep(60_000, { signal: lock.signal }).catch((error) => error.code);
      });
      expect(reason).toBe('ERR_LOCK_LOST');
      expect(sim.now).toBeLessThan(100);
    });
  });
});

describe('overlapping pauses', () => {
  test.each(['pause', 'suspend'] as const)('last until the last %s ends', async (how) => {
    await runSim({}, async (sim) => {
      const node = sim.node('a');
      const before = node.clock.monotonic;
      node[how](300);
      node.pause(100);
      node.suspend(100);
      await sim.sleep(200);
      expect(node.isPaused).toBe(true);
      expect(node.clock.monotonic === before).toBe(how === 'suspend');
      await sim.sleep(200);
      expect(node.isPaused).toBe(false);
    });
  });

  test.each(['pause', 'suspend'] as const)('leave a clock frozen after a %s', async (how) => {
    await runSim({}, async (sim) => {
      const node = sim.node('a');
      const before = node.clock.monotonic;
      node.clock.freeze();
      node[how](100);
      await sim.sleep(200);
      expect(node.clock.monotonic).toBe(before);
      sim.heal();
      await sim.sleep(1);
      expect(node.clock.monotonic).toBeGreaterThan(before);
    });
  });
});

test('a paused program notices an aborted sleep only after the pause', async () => {
  await runSim({}, async (sim) => {
    const [node, ending] = [sim.node('a'), new AbortController()];
    const woken = node.run(({ sleep }) =>
      sleep(500, { signal: ending.signal }).catch(() => sim.now),
    );
    await sim.sleep(100);
    const pausedAt = sim.now;
    node.pause(1_000);
    ending.abort();
    expect(await woken).toBeCloseTo(pausedAt + 1_000);
  });
});

test('a node restarts even if its program closes the peer on abort', async () => {
  await runSim({ nodes: 1 }, async (sim) => {
    const node = sim.node('a');
    await node.run(({ peer, signal }) => signal.addEventListener('abort', () => peer.close()));
    await node.restart();
    await node.peer.close();
    await node.restart();
    expect(node.isUp).toBe(true);
  });
});

test('a pause right after stop() does not keep a lone node alive', async () => {
  await runSim({ nodes: 1 }, async (sim) => {
    const stopped = sim.node('a').stop();
    sim.node('a').pause();
    await stopped;
    expect(sim.node('a').isUp).toBe(false);
  });
});

test('a paused node without connections restarts without resume()', async () => {
  await runSim({ nodes: 1 }, async (sim) => {
    const node = sim.node('a');
    node.pause();
    await node.restart();
    expect([node.isUp, node.isPaused]).toEqual([true, false]);
  });
});

test.each([
  ['resume', ['channel', 'dial', 'lock', 'request']],
  ['crash', []],
] as const)('a paused node that stops sends nothing. After %s(): %j', async (end, expected) => {
  await runSim({}, async (sim) => {
    const [a, b, seen] = [sim.node('a'), sim.node('b'), new Set<string>()];
    await b.run(() => {
      listen(sim, 'late', () => seen.add('dial'));
      listen(sim, 'early', async (channel) => {
        for await (const _ of channel) seen.add('channel');
      });
    });
    await a.run(async ({ peer, request, signal }) => {
      const channel = connect(sim, 'b', 'early');
      const lock = await peer.acquire('x');
      signal.addEventListener('abort', () => {
        void lock.release();
        channel.send('bye');
        connect(sim, 'b', 'late');
        void request(() => seen.add('request'));
      });
    });
    void b.peer.acquire('x').then(() => seen.add('lock'));
    await sim.sleep(100);
    a.pause();
    void a.stop();
    await sim.sleep(500);
    expect([...seen]).toEqual([]);
    a[end]();
    await sim.sleep(100);
    expect([...seen].sort()).toEqual(expected);
  });
});

describe('the stop fault of a swarm', () => {
  test('aborts the signal of a program before its peer closes', async () => {
    const states: string[] = [];
    const faults = swarm({ kinds: ['stop'], for: 2_000 });
    await runSim({ ...shortLease, faults, seeds: 5 }, async (sim) => {
      for (const node of sim.nodes) {
        void node.run(async ({ peer, signal, sleep }) => {
          await sleep(60_000, { signal }).catch(() => states.push(peer.status().state));
        });
      }
      await sim.sleep(5_000);
    });
    expect(states).toContain('ready');
    expect(states.filter((state) => state.startsWith('clos'))).toEqual([]);
  });
});
