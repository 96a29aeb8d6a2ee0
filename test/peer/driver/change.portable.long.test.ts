/** Peers change their voters while locks stay held (section 12). */

import { expect, test, vi } from 'vitest';
import { parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { DurableState } from '../../../src/peer/driver/durable-state.ts';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import type { Transport } from '../../../src/peer/runtime/transport.ts';
import { urlOf } from '../../support/manual-network.ts';
import { proposeChange } from '../../support/mesh-change.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { errorOf } from '../../support/waiting.ts';
import { Disk, openPeer, optionsAt, voterOptions } from '../../support/world.ts';
import { changingMesh, leaseMs, partsOf, propose } from '../change-world.ts';

const unique = { hasUniqueIds: true };
const optionsOfD = optionsAt(
  unique,
  resolveOptions({
    ...voterOptions('d', [...'abc']),
    members: true,
    logger: false,
  }),
);

test('a lock stays held while all voters are replaced, and the next token is greater', async () => {
  const { world, m, n, join, replaceAll } = await changingMesh();
  const lock = await world.run(m.acquire('x'));
  const waiting = n.acquire('x');
  await replaceAll();
  expect(lock.held).toBe(true);
  const late = await join('g', voterOptions('g', [...'def']));
  expect(await world.run(late.tryAcquire('x'))).toBeNull();
  await world.run(lock.release());
  expect((await world.run(waiting)).token).toBeGreaterThan(lock.token);
});

test('a mesh sends no STATE until its first proposal', async () => {
  const { world, a, m, join } = await changingMesh();
  const types = new Set<string>();
  world.network.onSend = ({ bytes }) => {
    const parsed = parseFrame(bytes);
    for (const { type } of parsed.ok ? parsed.frame.messages : []) types.add(type);
  };
  await join('d');
  await world.run(m.acquire('x'), leaseMs);
  expect([types.has('hello'), types.has('state')]).toEqual([true, false]);
  await world.run(propose(a, 'abd'), 1);
  expect(types).toContain('state');
});

test('peers dial a voter at its new address once the old address is gone', async () => {
  const { world, m, a } = await changingMesh();
  const runtime = world.runtime('d');
  const [old, moved] = [runtime.transport, world.network.join('moved')];
  let closeOld = async (): Promise<void> => {};
  const transport: Transport = {
    dial: (url) => old.dial(url),
    listen: async (onConnection) => {
      const listener = await old.listen(onConnection);
      closeOld = () => listener.close();
      return await moved.listen(onConnection);
    },
  };
  const d = await MeshPeer.open(optionsOfD, { ...runtime, transport });
  await world.run(d.ready(), 10);
  await world.run(propose(a, 'd'), 1);
  const lock = await world.run(m.acquire('x'));
  await world.run(propose(d, 'd', { voters: { d: urlOf('moved') } }), 1);
  await closeOld();
  world.network.cut('m', 'd');
  await world.advance(1.2 * leaseMs);
  expect(lock.held).toBe(true);
  expect(await world.run(m.tryAcquire('y'))).not.toBeNull();
});

test('one change enables stealing, and a later change disables it', async () => {
  const { world, a, m, n } = await changingMesh();
  const steal = () => world.run(n.acquire('x', { steal: true }));
  const first = await world.run(m.acquire('x'));
  await expect(steal()).rejects.toThrow('allowSteal');
  await world.run(propose(a, 'abc', { allowSteal: true }), 1);
  const second = await steal();
  expect(first.signal.reason).toMatchObject({ code: 'ERR_LOCK_STOLEN' });
  await world.run(propose(a, 'abc', { allowSteal: false }), 1);
  await expect(steal()).rejects.toThrow('allowSteal');
  expect(second.held).toBe(true);
});

test('a voter that is removed and re-added drops old entries and learns new ones', async () => {
  const { world, a, c, m, n } = await changingMesh();
  const old = await world.run(m.acquire('old'));
  await world.run(propose(a, 'ab'), 1);
  await world.run(old.release());
  const lock = await world.run(m.acquire('new'));
  await world.run(propose(a, 'c'), 1);
  await world.advance(1.2 * leaseMs);
  expect([lock.held, c.status().state]).toEqual([true, 'ready']);
  expect(await world.run(n.tryAcquire('new'))).toBeNull();
  expect(await world.run(n.tryAcquire('old'))).not.toBeNull();
});

test('two services do not merge if one lists a voter of the other', async () => {
  const { world, a, m, join } = await changingMesh();
  await join('d');
  await world.run(propose(a, 'abd'), 1);
  const lock = await world.run(m.acquire('x'));
  const open = (id: string) =>
    openPeer(world, { ...voterOptions(id, [...'pd']), members: true }, unique);
  const p = await open('p');
  await world.advance(2 * leaseMs);
  expect(partsOf(p).mesh.state.epoch).toBe(0);
  expect(p.status().voters.find(({ id }) => id === 'd')).toMatchObject({ state: 'unreachable' });
  expect(lock.held).toBe(true);
});

test('two services that have both changed their voters do not merge', async () => {
  const { world, a } = await changingMesh();
  await world.run(propose(a, 'ab'), 1);
  const p = await openPeer(world, { ...voterOptions('p', ['p']), members: true }, unique);
  await world.run(p.ready(), leaseMs + 1);
  await world.run(propose(p, 'p', { lease: 2 * leaseMs }), 1);
  // The target has a quorum without a.
  const q = await openPeer(world, { ...voterOptions('q', ['p']), members: true }, unique);
  await world.run(q.ready(), 10);
  expect(await world.run(propose(p, 'apq'), 1)).toMatchObject({ epoch: 2 });
  await world.advance(leaseMs);
  expect(partsOf(a).mesh.state).toMatchObject({ epoch: 1, configuration: { voters: [...'ab'] } });
  expect(p.status().voters.find(({ id }) => id === 'a')).toMatchObject({ state: 'unreachable' });
});

test('a core that restarts in-process keeps its configuration (rule 12.16)', async () => {
  const { world, a, b, c, m, join } = await changingMesh();
  let aheadMs = 0;
  const runtime = world.runtime('d');
  const d = await MeshPeer.open(optionsOfD, { ...runtime, wall: () => runtime.wall() + aheadMs });
  for (const id of 'ef') await join(id);
  await world.run(propose(a, 'def'), 1);
  const lock = await world.run(m.acquire('x'));
  await world.run(Promise.all([a, b, c].map((peer) => peer.close())));
  const { incarnation } = partsOf(d).core.driver;
  // The other voters would soon inform a core that had forgotten the epoch.
  const adopt = vi.spyOn(partsOf(d).mesh, 'adopt');
  aheadMs = 7_200_000;
  await world.run(errorOf(d.acquire('y', { timeout: 1_000 })), 3_000);
  aheadMs = 0;
  await world.advance(4 * leaseMs);
  expect(partsOf(d).core.driver.incarnation).toBeGreaterThan(incarnation);
  expect(new Set(adopt.mock.calls.map(([{ epoch }]) => epoch))).toEqual(new Set([1]));
  expect([d.status().state, lock.held]).toEqual(['ready', true]);
  await lock.release();
  expect((await world.run(d.acquire('x'))).token).toBeGreaterThan(lock.token);
});

test('an added voter saves a bound above the tokens that it votes for', async () => {
  const { world, a, m, join } = await changingMesh();
  const storage = new Disk();
  const d = await join('d', {}, { storage });
  const old = await world.run(m.acquire('x'));
  await world.run(propose(a, 'd'), 1);
  const lock = await world.run(m.acquire('y'), 1.2 * leaseMs);
  expect([old.held, lock.held]).toEqual([true, true]);
  const { mark } = await DurableState.load(storage, optionsOfD);
  expect(mark).toBeGreaterThan(lock.token);
  expect(d.status().state).toBe('ready');
});

test.each(['tests the urls', 'is in joint'])('close() ends a proposal that %s', async (when) => {
  const { world, a, b, m, n, join } = await changingMesh();
  const lock = await world.run(m.acquire('x'));
  await join('d');
  if (when === 'tests the urls') world.network.silence('a', 'd');
  const proposed = errorOf(propose(a, 'bcd'));
  while (when === 'is in joint' && partsOf(b).mesh.state.target === null) await world.step();
  const closed = a.close();
  expect(await proposed).toMatchObject({ code: 'ERR_PEER_CLOSED' });
  await world.run(closed, 1.2 * leaseMs);
  const epoch = when === 'is in joint' ? 1 : 0;
  expect(partsOf(b).mesh.state).toMatchObject({ epoch, target: null });
  expect(lock.held).toBe(true);
  expect(await world.run(n.tryAcquire('y'))).not.toBeNull();
  await expect(propose(a, 'bcd')).rejects.toMatchObject({ code: 'ERR_PEER_CLOSED' });
});

test('a simulated peer also tests the URLs of a proposal', async () => {
  const peers: unknown[] = [];
  await runSim({ nodes: ['a', 'b', { id: 'm', votes: false }] }, async (sim) => {
    await sim.node('a').run(async ({ peer }) => {
      const { addresses } = partsOf(peer).options;
      const voters = { ...Object.fromEntries(addresses), a: urlOf('a'), d: urlOf('d') };
      peers.push(await proposeChange(peer, { voters }).catch((error) => error.peers));
    });
  });
  expect(peers).toEqual([['d']]);
});
