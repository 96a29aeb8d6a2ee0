/** Event orders in discovery that random testing rarely produces. */

import { describe, expect, test } from 'vitest';
import { openPeer, voterOptions, type World } from '../../support/world.ts';
import { delay, foundingMs, lease, Service, votersOf } from './mesh-world.ts';

/** Runs one event at a time until `isDone` returns true, without advancing the clock. */
async function stepUntil(world: World, isDone: () => boolean): Promise<void> {
  while (!isDone()) {
    if (await world.step()) continue;
    const timer = [...world.timers].find(({ at }) => at <= world.now);
    if (timer === undefined) throw new Error('Nothing more happens');
    world.timers.delete(timer);
    timer.callback();
  }
}

describe('a voter change', () => {
  test('to a peer that is closing at that moment passes the vote to a third peer', async () => {
    const service = new Service();
    const { world } = service;
    const [a] = await service.form('a');
    const [b, c] = [await service.start('b'), await service.start('c')];
    world.network.silence('b', 'c');
    void a.close();
    await stepUntil(world, () => b.status().change !== null);
    void b.close();
    await world.advance(10);
    world.network.mend('b', 'c');
    await world.run(c.acquire('x'), 100);
    expect([votersOf(c), b.status().state]).toEqual([['c3'], 'closed']);
  });

  test('that can neither complete nor be abandoned leads to a bootstrap', async () => {
    const service = new Service();
    const { world } = service;
    const [, b, c] = await service.form('a', 'b', 'c');
    await world.run(b.acquire('x'));
    world.network.cut('c', 'a', 'b');
    // b accepts a as the only voter, and a crashes before it learns of the acceptance.
    await stepUntil(world, () => b.status().change?.waitingFor.join() === 'a1,c3');
    service.crash('a');
    world.network.mend('c', 'a', 'b');
    await service.start('a');
    await world.run(c.acquire('y'), foundingMs + 2 * lease);
  });

  test('does not happen if only two of three peers cannot reach each other', async () => {
    const service = new Service();
    const { world } = service;
    // The oldest peer has the greatest id, so it proposes only as the only voter.
    const [c] = await service.form('c', 'a', 'b');
    const first = c.status().epoch;
    // A loop of changes takes no virtual time, so it would hang the test without this crash.
    c.on('configuration', ({ epoch }) => epoch === first + 6 && service.crash('a'));
    world.network.cut('a', 'b');
    await world.advance(3 * lease);
    expect(c.status().epoch).toBe(first);
  });
});

describe('after a long pause', () => {
  test('the first call gets its full timeout', async () => {
    const service = new Service();
    const [a] = await service.form('a');
    service.world.stall(10 * delay);
    await service.world.run(a.acquire('x', { timeout: foundingMs }), foundingMs);
  });

  test('that began right after its bootstrap, a peer resigns', async () => {
    const service = new Service({ lease: lease + 300 });
    const a = await service.start('a');
    void a.ready().then(() => service.world.stall(10 * delay));
    await service.world.advance(foundingMs);
    expect(service.warningTypes).toContain('restarted');
  });
});

describe('a peer whose clock was set back', () => {
  /** Starts a peer whose wall clock `jump` moves ahead, and then back. */
  async function startUnsteady(service: Service, machine: string) {
    const { world } = service;
    const runtimeOf = world.runtime.bind(world);
    let aheadMs = 0;
    world.runtime = (name, place) => {
      const runtime = runtimeOf(name, place);
      return name === machine ? { ...runtime, wall: () => runtime.wall() + aheadMs } : runtime;
    };
    const peer = await service.start(machine);
    const jump = async (): Promise<void> => {
      aheadMs = delay + 1_000;
      // A claim moves the hybrid clock to the wall clock.
      peer.tryAcquire('early').catch(() => {});
      await world.settle();
      aheadMs = 0;
      await world.advance(500);
    };
    return { jump, peer };
  }

  test('can bootstrap a mesh', async () => {
    const service = new Service({ maxClockAhead: 1_000, discoveryDelay: 2 * delay });
    await service.start('a');
    const { jump, peer: b } = await startUnsteady(service, 'b');
    await service.world.advance(delay + foundingMs);
    await jump();
    expect(service.warningTypes).toContain('restarted');
    service.crash('a');
    await service.start('a');
    await service.world.run(b.acquire('x'), delay + foundingMs);
  });

  test('while it was in recovery becomes ready in the next mesh', async () => {
    const service = new Service({ maxClockAhead: 1_000, discoveryDelay: 2 * delay });
    await service.start('a');
    await service.start('b');
    const { jump, peer: c } = await startUnsteady(service, 'c');
    await service.world.advance(delay + foundingMs + lease);
    await jump();
    expect(c.status().voters.at(-1)).toMatchObject({ id: 'c3', state: 'recovering' });
    service.crash('a');
    service.listed.delete('a');
    await service.world.run(c.acquire('x'), delay + foundingMs);
    expect(c.status().state).toBe('ready');
  });
});

describe('before a peer has joined', () => {
  async function startApart() {
    const service = new Service();
    const [a] = await service.form('a');
    await service.world.run(a.acquire('x'));
    service.world.network.silence('a', 'b');
    return { world: service.world, b: await service.start('b', { allowSteal: true }) };
  }

  test('a query reports that it is incomplete', async () => {
    const { world, b } = await startApart();
    const snapshot = await world.run(b.query({ scope: 'mesh' }));
    expect(snapshot).toMatchObject({ held: [], unanswered: ['b2'] });
  });

  test('a steal waits, and rejects if the mesh forbids stealing', async () => {
    const { world, b } = await startApart();
    const lock = b.acquire('x', { steal: true });
    world.network.mend('a', 'b');
    await expect(world.run(lock, 10)).rejects.toThrow(/allowSteal/);
  });
});

describe('if discovery lookups fail', () => {
  test('intermittently, a mesh still forms', async () => {
    const service = new Service();
    const a = await service.start('a');
    let calls = 0;
    service.listed[Symbol.iterator] = function () {
      if (++calls % 2 === 0) throw new Error('Too many requests');
      return this.values();
    };
    await service.world.run(a.ready(), 2 * foundingMs);
  });

  test('for a long time, that time does not count toward discoveryDelay', async () => {
    const service = new Service({ discoveryDelay: 3 * lease });
    const { listed, world } = service;
    const a = await service.start('a');
    await world.advance(5 * lease);
    let isDown = true;
    listed[Symbol.iterator] = function () {
      if (isDown) throw new Error('No route to the registry');
      return this.values();
    };
    // Behind a partition, b never sees the voter a, and c is too new to be listed.
    world.network.silence('b', 'a', 'c');
    const b = await service.start('b');
    await world.advance(6 * lease);
    isDown = false;
    const c = await service.start('c');
    listed.delete('c');
    const lock = await world.run(c.acquire('x'), 500);
    await world.run(a.close());
    listed.delete('a');
    void b.acquire('x').catch(() => {});
    await world.advance(2 * lease);
    expect([lock.held, b.status().held]).toEqual([true, 0]);
  });
});

test('no mesh forms while a peer with fixed voters is listed; it keeps its locks', async () => {
  const service = new Service();
  const { world } = service;
  const old = await openPeer(world, { ...voterOptions('old', ['old']), lease, secret: 'a secret' });
  const lock = await world.run(old.acquire('x'), lease);
  service.listed.add('old');
  const a = await service.start('a');
  await world.advance(2 * foundingMs);
  expect(a.status().discovery?.waiting?.message).toMatch(
    /old is running without the "discover" option/,
  );
  expect(lock.held).toBe(true);
});
