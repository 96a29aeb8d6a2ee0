/** What an operator sees while a mesh changes its configuration, and afterwards. */

import { Registry } from 'prom-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Peer, PeerOptions } from '../../../src/peer/index.ts';
import { type PeerParts, peerParts } from '../../../src/peer/peer-parts.ts';
import { doctor } from '../../../src/tools/cli/doctor.ts';
import { status } from '../../../src/tools/cli/status.ts';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { listQueues } from '../../../src/tools/observer/voter-queues.ts';
import { History } from '../../../src/tools/page/history.ts';
import { describeMesh } from '../../../src/tools/page/overview.ts';
import { ChangeFinder } from '../../../src/tools/report/changes.ts';
import { urlOf } from '../../support/manual-network.ts';
import { type MeshChange, proposeChange } from '../../support/mesh-change.ts';
import { answered, observable, observedMesh } from '../../support/observed-mesh.ts';
import { openPeer, voterOptions } from '../../support/world.ts';

const old = ['a', 'b', 'c'];

/** These tests propose changes, as discovery does. */
const withoutWishes = { hasUniqueIds: true };

function partsOf(peer: Peer): PeerParts {
  return peerParts.get(peer) ?? expect.unreachable();
}

function propose(peer: Peer, ids: readonly string[], more: MeshChange = {}) {
  const voters = Object.fromEntries(ids.map((id) => [id, urlOf(id)]));
  return proposeChange(peer, { voters, ...more });
}

/** The voters a, b and c, the member m, and the members d, e and f, which listen. */
async function changingMesh(options: PeerOptions = {}) {
  const lines: string[] = [];
  const at = (level: string) => (fields: { peer?: string }, message: string) => {
    lines.push(`${fields.peer} ${level} ${message}`);
  };
  const logger = { debug() {}, info: at('info'), warn: at('warn'), error: at('error') };
  const mesh = await observedMesh(['a', 'b', 'c', 'm'], { logger, ...options }, withoutWishes);
  const join = (id: string) => {
    const own = { ...voterOptions(id, old), members: true, logger, ...options };
    return openPeer(mesh.world, own, { ...observable, ...withoutWishes });
  };
  const [d, e, f] = await Promise.all([join('d'), join('e'), join('f')]);
  await answered(mesh.world, Promise.all([d.ready(), e.ready(), f.ready()]));
  await answered(mesh.world, mesh.observer.report());
  expect(lines.join()).not.toContain('Configuration epoch');
  lines.length = 0;
  const linesOf = (id: string) => lines.filter((line) => line.startsWith(`${id} `));
  return { ...mesh, d, e, f, all: [...mesh.peers, d, e, f], lines, linesOf };
}

test('a healthy configuration change emits two events and log lines, and no unready', async () => {
  const { world, a, b, all, lines, linesOf } = await changingMesh();
  const [onConfiguration, onTrouble] = [vi.fn(), vi.fn()];
  b.on('configuration', onConfiguration);
  for (const peer of all) peer.on('unready', onTrouble).on('warning', onTrouble);
  expect(b.status()).toMatchObject({ epoch: 0, change: null });
  await world.run(propose(a, ['d', 'e', 'f']), 5_000);
  expect(onConfiguration.mock.calls.flat()).toMatchObject([
    { epoch: 0, voters: old, change: { voters: ['d', 'e', 'f'], blocking: false } },
    { epoch: 1, voters: ['d', 'e', 'f'], change: null },
  ]);
  expect(linesOf('b')).toEqual([
    expect.stringMatching(
      /^b info Configuration epoch 0: changing the voters to d, e, f\. Waiting for /,
    ),
    'b info Configuration epoch 1: the voters are d, e, f.',
  ]);
  expect(lines.filter((line) => !line.includes(' info Configuration epoch'))).toEqual([]);
  expect(onTrouble).not.toHaveBeenCalled();
});

test('a peer that cannot link with the new voters is unready after a second', async () => {
  const { world, a, m } = await changingMesh();
  world.network.cut('m', 'd');
  await world.run(propose(a, ['d']), 900);
  expect(m.status()).toMatchObject({ epoch: 1, state: 'ready' });
  await world.advance(200);
  expect(m.status().state).toBe('unready');
});

test('reports, doctor, steal and metrics follow the active configuration', async () => {
  const { world, a, b, c, d, m, observer } = await changingMesh();
  const registry = new Registry();
  registerMetrics(m, registry);
  onTestFinished(() => world.run(m.close(), 5_000));
  const scrape = () => answered(world, registry.metrics());
  expect(await scrape()).toContain('voter="b"');
  const lock = await world.run(m.acquire('x'));
  await world.run(propose(a, ['d', 'e', 'f'], { lease: 20_000, allowSteal: true }), 100);
  await world.run(Promise.all([b.close(), c.close()]), 5_000);

  for (const view of [observer, observePeer(d), observePeer(m)]) {
    const { mesh, peers } = await answered(world, view.report());
    expect(mesh).toMatchObject({ voters: ['d', 'e', 'f'], lease: 20_000, allowSteal: true });
    expect(peers.map(({ id, role }) => `${id} ${role}`).join()).toBe(
      'd voter,e voter,f voter,a member,m member',
    );
    const { json } = await world.run(doctor(view), 300);
    expect(json).toMatchObject({ faults: [], unchecked: [] });
    expect(await answered(world, view.locks())).toMatchObject({ total: 1, unanswered: [] });
    const { lines } = await answered(world, status(view));
    expect(lines[1]).toBe('Configuration epoch 1: the voters are d, e, f.');
  }
  const metrics = await scrape();
  expect(metrics).not.toMatch(/voter="[abc]"/);
  expect(metrics).toMatch(/^lockmesh_round_trip_seconds{.*voter="d"}/m);
  expect(metrics).toMatch(/^lockmesh_epoch{.*} 1$/m);
  expect(metrics).toMatch(/^lockmesh_lease_seconds{.*} 20$/m);
  expect(await answered(world, observer.steal('x'))).toMatchObject({ outcome: 'taken' });
  expect(lock.held).toBe(false);
});

test('every tool names the unresponsive holder that delays a configuration change', async () => {
  const { world, a, m, linesOf } = await changingMesh();
  const [view, finder, registry] = [observePeer(a), new ChangeFinder(), new Registry()];
  registerMetrics(a, registry);
  onTestFinished(() => world.run(a.close(), 5_000));
  const look = () => answered(world, Promise.all([view.report(), view.locks()]));
  await world.run(m.acquire('x'));
  finder.next(...(await look()));
  world.network.cut('m', ...old);
  const changing = propose(a, ['a', 'b', 'd']);
  await world.advance(3_000);

  const text = 'Configuration epoch 0: changing the voters to a, b, d. Waiting for m.';
  const change = { voters: ['a', 'b', 'd'], waitingFor: ['m'], blocking: false };
  expect(a.status()).toMatchObject({ epoch: 0, change });
  expect(linesOf('a')[1]).toContain(
    `a warn ${text} The configuration change is taking longer than expected.`,
  );
  const answer = await answered(world, status(view));
  expect([answer.exitCode, answer.lines[1]]).toEqual([0, text]);
  const checked = await world.run(doctor(view), 300);
  expect(checked.json).toMatchObject({ faults: [] });
  expect(checked.lines).toContain(`? ${text}`);
  expect(describeMesh(...(await look()), new History()).epoch).toBe(text);
  expect(finder.next(...(await look()))).toMatchObject([{ type: 'mesh', text }]);
  const metrics = await answered(world, registry.metrics());
  expect(metrics).toMatch(/^lockmesh_changing{.*} 1$/m);
  expect(metrics).toMatch(/^lockmesh_change_waiting_for{.*other="m"} 1$/m);

  await world.run(changing, 8_000);
  expect(finder.next(...(await look()))).toContainEqual(
    expect.objectContaining({ text: 'Configuration epoch 1: the voters are a, b, d.' }),
  );
  expect(await answered(world, registry.metrics())).not.toContain('other=');
});

test('if the new voter stops, status reports blocked locks until the change ends', async () => {
  const { world, a, d, m, observer, linesOf } = await changingMesh();
  await world.run(m.acquire('x'));
  world.network.cut('m', ...old);
  const changing = propose(a, ['d']);
  await world.settle();
  await world.run(d.close(), 1_000);
  const { exitCode, lines } = await answered(world, status(observer));
  const text = expect.stringMatching(/^Lock requests are waiting for the new voters/);
  expect([exitCode, lines[0]]).toMatchObject([1, { text }]);
  expect((await answered(world, doctor(observer))).json).toMatchObject({
    faults: [{ code: 'unreachable', peer: 'd', why: expect.stringMatching(/votes from d\.$/) }],
  });

  expect(await world.run(changing, 5_000)).toMatchObject({ epoch: 0 });
  expect(linesOf('a').at(-1)).toMatch(
    /^a warn Configuration epoch 0: the voters are a, b, c\. .* abandoned/,
  );
  expect((await answered(world, doctor(observer))).json).toMatchObject({ faults: [] });
});

test('doctor finds no problem at any step of a configuration change', async () => {
  const { world, a, d } = await changingMesh();
  const asking: ReturnType<typeof doctor>[] = [];
  const changing = propose(a, ['d', 'e', 'f']);
  for (let steps = 0; d.status().epoch === 0 || a.status().epoch === 0; steps++) {
    if (steps % 25 === 0) asking.push(doctor(observePeer(a)), doctor(observePeer(d)));
    world.stall(steps % 25 === 0 ? 150 : 0);
    await world.step();
  }
  await world.run(changing, 30_000);
  expect(asking.length).toBeGreaterThan(4);
  for (const { json } of await answered(world, Promise.all(asking))) {
    expect(json).toMatchObject({ faults: [] });
  }
});

test('with replicas, only the voters of a name list it', async () => {
  const { world, a, peers, observer } = await observedMesh(['a', 'b', 'c', 'd', 'e'], {
    replicas: 3,
  });
  const names = Array.from({ length: 12 }, (_, index) => `name-${index}`);
  await world.run(a.acquire(names));
  const selection = { name: null, search: '', limit: 100 };
  const listed = peers.flatMap((peer) => listQueues(partsOf(peer), selection).queues);
  expect(listed).toHaveLength(3 * names.length);
  expect(await answered(world, observer.locks({ limit: 5 }))).toMatchObject({ total: 12 });
});
