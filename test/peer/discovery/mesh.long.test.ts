/** Meshes with `discover`: bootstrap, voter selection and voter handoff. */

import { once } from 'node:events';
import { describe, expect, test } from 'vitest';
import { isSettled } from '../../support/world.ts';
import { delay, folder, foundingMs, lease, Service, votersOf } from './mesh-world.ts';

describe('a cold start', () => {
  test('grants a lock after discoveryDelay and one lease, and reports the wait', async () => {
    const service = new Service();
    const { world } = service;
    const [a, b] = [await service.start('a'), await service.start('b')];
    const lock = b.acquire('x');
    await world.advance(delay - 100);
    expect(b.status().discovery?.waiting?.code).toBe('discovery-delay');
    expect(service.warnings[0]?.message).toMatch(
      /^No locks can be granted: forming a mesh: giving discovery/,
    );
    await world.advance(lease);
    expect(a.status().discovery?.waiting?.code).toBe('old-locks');
    expect(await isSettled(world, lock)).toBe(false);
    expect((await world.run(lock, 200)).held).toBe(true);
    expect([votersOf(a), votersOf(b)]).toEqual([['a1'], ['a1']]);
    expect(a.status().discovery).toMatchObject({
      list: ['a:7400', 'b:7400'],
      addresses: [{ result: 'answers' }, { result: 'answers', detail: 'b2' }],
      foundedAt: b.status().discovery?.foundedAt,
      waiting: null,
    });
  });

  test('in single-host mode warns only after 30 s', async () => {
    const service = new Service({ ...folder, discoveryDelay: 40_000 });
    await service.start('a');
    await service.world.advance(29_000);
    expect(service.warnings).toEqual([]);
    await service.world.advance(1_100);
    expect(service.warnings).toMatchObject([{ type: 'no-quorum' }]);
  });

  test('lets event listeners call the peer', async () => {
    const service = new Service(folder);
    const a = await service.start('a');
    const calls: Promise<unknown>[] = [a.acquire('first')];
    a.on('configuration', () => calls.push(a.acquire('x')));
    a.on('ready', () => calls.push(a.query({ scope: 'mesh' })));
    await service.world.advance(300);
    expect(await service.world.run(Promise.all(calls))).toHaveLength(3);
  });

  test('reports no wait once a peer is ready', async () => {
    const service = new Service();
    const waits: unknown[] = [];
    for (const name of ['a', 'b', 'c']) {
      const peer = await service.start(name);
      peer.once('ready', () => waits.push(peer.status().discovery?.waiting));
    }
    await service.world.advance(foundingMs + lease);
    expect(waits).toEqual([null, null, null]);
  });

  test('in single-host mode does not wait for a lease', async () => {
    const service = new Service(folder);
    const peers = await Promise.all(['a', 'b', 'c', 'd'].map((name) => service.start(name)));
    await service.world.run(Promise.all(peers.map((peer) => peer.ready())), 300);
    expect(new Set(peers.flatMap(votersOf)).size).toBe(3);
  });

  test('of many peers needs few connections, as only the oldest queries all others', async () => {
    const service = new Service();
    for (let index = 0; index < 30; index++) await service.start(`m${index}-`);
    await service.world.advance(1_500);
    expect(service.world.network.dials.openCount).toBeLessThan(30 * 8);
  });
});

describe('no mesh forms', () => {
  test('while a listed address is unresponsive', async () => {
    const service = new Service();
    service.listed.add('b');
    service.world.network.silence('a', 'b');
    const a = await service.start('a');
    await service.world.advance(3 * foundingMs);
    expect(service.warningTypes).toEqual(['no-quorum', 'silent-address']);
    await expect(service.world.run(a.tryAcquire('x'), lease)).rejects.toThrow(
      /cannot form a mesh: b:7400 has been unresponsive for \d+ s/,
    );
  });

  test('while half of the addresses refuse connections', async () => {
    const service = new Service();
    service.listed.add('b');
    const a = await service.start('a');
    await service.world.advance(2 * foundingMs);
    expect(a.status().discovery?.waiting?.message).toMatch(/1 of 2 addresses refused/);
    await service.start('b');
    await service.world.run(a.ready(), foundingMs);
  });

  test('if the address list omits the peer itself', async () => {
    const service = new Service();
    const a = await service.start('a');
    service.listed.clear();
    await service.world.advance(2 * foundingMs);
    expect(a.status().discovery?.waiting?.message).toMatch(
      /no addresses, not even one for this peer \(a:7400/,
    );
  });

  test.each([
    ['secret', { secret: 'another secret' }, /a1 uses a different secret/],
    ['discovery source', { discover: 'others:7400' }, /a1 is in mesh lockmesh and uses peers:7400/],
    ['first label', { discover: 'peers-old:7400' }, /a1 is in mesh lockmesh and uses peers:7400/],
    ['mesh name', { mesh: 'other' }, /but this peer is in mesh other/],
  ])('while a listed peer has a different %s', async (_what, options, why) => {
    const service = new Service();
    await service.form('a');
    const b = await service.start('b', options);
    await service.world.advance(2 * foundingMs);
    expect(b.status().discovery?.waiting?.message).toMatch(why);
    expect(service.warningTypes).toEqual(['no-quorum', 'refused', 'silent-address']);
  });
});

describe('the voters', () => {
  test('grow to three once one of two additional peers has run for a lease', async () => {
    const service = new Service();
    const [a] = await service.form('a');
    const lock = await service.world.run(a.acquire('x'));
    await service.start('b');
    await service.start('c');
    await service.world.advance(lease - 100);
    expect(votersOf(a)).toEqual(['a1']);
    await service.world.advance(1_100);
    expect(votersOf(a)).toEqual(['a1', 'b2', 'c3']);
    expect([lock.held, service.warnings]).toEqual([true, []]);
  });

  test('replace a crashed voter immediately, and an unresponsive one after a lease', async () => {
    const service = new Service();
    const [a] = await service.form('a', 'b', 'c');
    await service.form('d', 'e');
    service.crash('b');
    await service.world.advance(100);
    expect(votersOf(a)).toEqual(['a1', 'c3', 'd4']);
    service.world.network.silence('c', 'a', 'b', 'd', 'e');
    await service.world.advance(lease / 2);
    expect(votersOf(a)).toEqual(['a1', 'c3', 'd4']);
    await service.world.advance(lease);
    expect(votersOf(a)).toEqual(['a1', 'd4', 'e5']);
  });

  test('adopt the options that a majority of them have', async () => {
    const service = new Service();
    const [a, b] = await service.form('a', 'b', 'c');
    const d = await service.start('d', { allowSteal: true });
    await service.start('e', { allowSteal: true });
    await service.world.run(a.close(), 10);
    await expect(d.acquire('x', { steal: true })).rejects.toThrow(/allowSteal/);
    await service.world.run(b.close(), 10);
    expect((await service.world.run(d.acquire('x', { steal: true }), 10)).held).toBe(true);
  });
});

describe('close()', () => {
  test('hands off the only vote, and other peers keep their locks', async () => {
    const service = new Service();
    const [a] = await service.form('a');
    const b = await service.start('b');
    const lock = await service.world.run(b.acquire('x'));
    await service.world.run(a.close(), 10);
    await service.world.advance(2 * lease);
    expect([votersOf(b), lock.held, service.warnings]).toEqual([['b2'], true, []]);
  });

  test.each([
    ['a', 'b'],
    ['b', 'a'],
    ['b', 'e'],
  ])(
    'keeps the mesh if voter %s has just become unresponsive, and %s closes',
    async (silent, closing) => {
      const service = new Service({ lease: 10_000 });
      const { world } = service;
      const machines = ['a', 'b', 'c', 'd', 'e'];
      const peers = new Map();
      for (const machine of machines) peers.set(machine, await service.start(machine));
      await world.advance(30_000);
      expect(votersOf(peers.get('d'))).toEqual(['a1', 'b2', 'e5']);
      const lock = await world.run(peers.get('d').acquire('x'));
      await world.run(peers.get(silent).acquire('y'));
      world.network.silence(silent, ...machines);
      await world.run(peers.get(closing).close(), 30_000);
      expect(lock.held).toBe(true);
      await world.run(peers.get('d').acquire('y'));
    },
  );

  test('of all peers but one leaves that peer with a working mesh', async () => {
    const service = new Service();
    const [a, b, c, d, e] = await service.form('a', 'b', 'c', 'd', 'e');
    const lock = await service.world.run(e.acquire('x'));
    await service.world.run(Promise.all([a, b, c, d].map((peer) => peer.close())), 10);
    await service.world.advance(2 * lease);
    expect([votersOf(e), lock.held]).toEqual([['e5'], true]);
  });

  test('of all peers completes immediately, and leaves no timer or connection', async () => {
    const service = new Service();
    const peers = await service.form('a', 'b', 'c', 'd');
    await service.world.run(Promise.all(peers.map((peer) => peer.close())));
    await service.world.settle();
    expect([service.world.timers.size, service.world.network.dials.openCount]).toEqual([0, 0]);
  });

  test.each([{}, folder])('of each peer in turn does not wait, with %j', async (options) => {
    const service = new Service(options);
    const [a, b, c] = await service.form('a', 'b', 'c');
    for (const peer of [a, c, b]) await service.world.run(peer.close(), 10);
    expect(service.world.network.dials.openCount).toBe(0);
  });

  test('of the only voter hands off the vote to a draining member', async () => {
    const service = new Service();
    const [a, b] = await service.form('a', 'b');
    const lock = await service.world.run(b.acquire('x'));
    void b.close({ drain: 10 * lease });
    await service.world.settle();
    await service.world.run(a.close(), 10);
    await service.world.advance(5 * lease);
    expect([votersOf(b), lock.held]).toEqual([['b2'], true]);
  });

  test('waits for a listed successor that has not linked yet', async () => {
    const service = new Service();
    const { world } = service;
    const [a] = await service.form('a');
    world.network.silence('a', 'b');
    const b = await service.start('b');
    const closed = a.close();
    await world.advance(500);
    world.network.mend('a', 'b');
    await world.run(closed, 200);
    expect([votersOf(b), b.status().epoch]).toEqual([['b2'], 2]);
  });

  test('waits 5 s for an unresponsive address, and not at all for one that refuses', async () => {
    for (const isSilent of [true, false]) {
      const service = new Service({ lease: 10_000 });
      const { world } = service;
      const a = await service.start('a');
      await world.run(a.ready(), 15_000);
      service.listed.add('b');
      if (isSilent) world.network.silence('a', 'b');
      const closedAt = world.now;
      const took = a.close().then(() => world.now - closedAt);
      expect(await world.run(took, 6_000)).toBe(isSilent ? 5_000 : 0);
    }
  });

  test('hands off the vote to a successor that was too busy to respond at first', async () => {
    const service = new Service({ lease: 10_000 });
    const { world } = service;
    const [a, b] = [await service.start('a'), await service.start('b')];
    const lock = await world.run(b.acquire('x'), 15_000);
    world.network.silence('a', 'b');
    const closed = a.close();
    await world.advance(6_000);
    world.network.mend('a', 'b');
    await world.run(closed, 100);
    expect([votersOf(b), lock.held]).toEqual([['b2'], true]);
  });
});

describe('a third peer', () => {
  async function startThird() {
    const service = new Service();
    await service.form('a');
    await service.start('b');
    return { service, world: service.world, c: await service.start('c') };
  }

  test('acquires locks immediately, and is ready once the mesh can survive a crash', async () => {
    const { c, service, world } = await startThird();
    const lock = await world.run(c.acquire('x'));
    expect(c.health()).toMatchObject({
      ready: false,
      message: 'the mesh is still choosing its voters',
    });
    await world.run(c.ready(), lease + 1_000);
    service.crash('a');
    await world.advance(2 * lease);
    expect([lock.held, c.status().state, service.warnings]).toEqual([true, 'ready', []]);
  });

  test('warns, and is ready after two leases, if the mesh does not settle', async () => {
    const { c, service, world } = await startThird();
    world.network.silence('b', 'c');
    await world.advance(2 * lease - 100);
    expect(c.status().state).toBe('starting');
    await world.run(c.ready(), 100);
    expect(service.warningTypes).toContain('unsettled');
  });

  test('has a quorum, so a signal does not make ready() fail, but close() does', async () => {
    const { c, world } = await startThird();
    const stop = new AbortController();
    const [first, second] = [c.ready({ signal: stop.signal }), c.ready()];
    stop.abort();
    await world.run(first);
    expect(await isSettled(world, second)).toBe(false);
    void c.close();
    await expect(world.run(second)).rejects.toMatchObject({ name: 'PeerClosedError' });
  });
});

describe('a service', () => {
  test.each(['peers.:7400', 'peers.prod.svc:7400'])('accepts %s for peers:7400', async (name) => {
    const service = new Service();
    await service.form('a');
    const b = await service.start('b', { discover: name });
    expect([votersOf(b), b.status().state]).toEqual([['a1'], 'ready']);
  });

  test('forms a mesh although a listed peer has a different mesh name and source', async () => {
    const service = new Service();
    const other = await service.start('x', { discover: 'others:7400', mesh: 'other' });
    const lock = await service.world.run(other.acquire('x'), foundingMs);
    const [a] = await service.form('a', 'b');
    expect([votersOf(a), votersOf(other), lock.held]).toEqual([['a2'], ['x1'], true]);
  });
});

describe('after the only voter has crashed', () => {
  test('waiting calls and elections continue, ids stay the same, and tokens increase', async () => {
    const service = new Service();
    const { world } = service;
    await service.start('a');
    const b = await service.start('b', {}, { wallOffsetMs: 600_000 });
    await world.advance(foundingMs);
    const first = await world.run(b.acquire('x'));
    const next = b.acquire('x');
    const election = b.elect('leader');
    void election.run(({ signal }) => once(signal, 'abort'));
    service.crash('a');
    await service.start('a');
    const second = await world.run(next, foundingMs);
    expect(first.held).toBe(false);
    expect(second.token).toBeGreaterThan(first.token);
    await world.advance(lease);
    expect([b.id, election.current?.peer]).toEqual(['b2', 'b2']);
  });

  test('single-host mode grants again promptly, but not a lock that is still held', async () => {
    const service = new Service(folder);
    const { world } = service;
    const [, b] = await service.form('a', 'b');
    const lock = await world.run(b.acquire('x'));
    service.crash('a');
    const c = await service.start('c');
    const next = c.acquire('x');
    await world.advance(lease / 2);
    expect([lock.held, await isSettled(world, next)]).toEqual([true, false]);
    await lock.release();
    await world.run(next, 300);
  });
});

describe('if discovery is wrong', () => {
  test('a paused voter grants no lock when it resumes', async () => {
    const service = new Service();
    const [a] = await service.form('a');
    const lock = await service.world.run(a.acquire('x'));
    service.world.stall(delay + 1);
    expect(lock.held).toBe(false);
    expect(await isSettled(service.world, a.acquire('y'))).toBe(false);
    expect(service.warningTypes).toEqual(['restarted']);
    await service.world.run(a.ready(), foundingMs);
  });

  test('a split brain resolves to the newer mesh on contact, and both sides warn', async () => {
    const service = new Service();
    const { world } = service;
    const [a] = await service.form('a');
    const lock = await world.run(a.acquire('x'));
    world.network.silence('a', 'b');
    service.listed.clear();
    const [b] = await service.form('b');
    world.network.mend('a', 'b');
    await world.advance(1_100);
    expect([votersOf(a), votersOf(b), lock.held]).toEqual([['b2'], ['b2'], false]);
    expect(service.warnings.filter(({ type }) => type === 'two-meshes')).toHaveLength(2);
  });
});
