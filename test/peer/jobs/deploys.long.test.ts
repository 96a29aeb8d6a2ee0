/** The mesh remembers an occurrence while its processes are replaced (section 14). */

import { expect, test } from 'vitest';
import { meshOf, openPeer, voterOptions } from '../../support/world.ts';
import { changingMesh } from '../change-world.ts';
import { folder, Service, votersOf } from '../discovery/mesh-world.ts';
import { due, JobWorld, lease, threeWithJob } from './job-world.ts';

test('a run is remembered after each fixed voter restarts, with no call in between', async () => {
  const { a, b, c, job } = await threeWithJob();
  await job.fire([a], due);
  const next = [await job.restart(a), await job.restart(b), await job.restart(c)];
  expect([await job.fire(next, due), await job.fire(next, due + 1_000)]).toEqual([0, 1]);
  expect(job.warningsOf('records')).toEqual([]);
});

test('a run is remembered after one of its two voters restarts and the other crashes', async () => {
  const { world, a, b, c, job } = await threeWithJob();
  world.network.cut('c', 'a', 'b');
  await job.fire([a], due);
  world.network.mend('c', 'a', 'b');
  await world.advance(2_000);
  const next = await job.restart(b);
  world.network.crash('a');
  expect(await job.fire([next, c], due)).toBe(0);
});

test('a voter that restarts while another is down warns, and keeps running jobs', async () => {
  const { a, b, c, job } = await threeWithJob();
  await job.fire([a], due);
  await job.world.run(c.close());
  const next = await job.restart(b, lease + 100);
  expect(job.warningsOf('records')).toEqual([expect.stringContaining('from c within one lease')]);
  expect([await job.fire([next], due), await job.fire([next], due + 1_000)]).toEqual([0, 1]);
});

test('the first job in a mesh does not wait for an unresponsive voter', async () => {
  const { a, b, job } = await threeWithJob();
  job.world.network.silence('c', 'a', 'b');
  expect([await job.fire([a, b], due), job.warningsOf('records')]).toEqual([1, []]);
});

test('a restarted single voter recovers a run from a member that joined later', async () => {
  const { world, a, m } = await meshOf(['a', 'm']);
  const job = new JobWorld(world);
  const options = { ...voterOptions('a', ['a']), members: true };
  await job.fire([a], due);
  await world.run(m.close());
  const member = await openPeer(world, { ...options, id: 'n', listen: undefined });
  await world.run(member.ready(), 100);
  await world.run(a.close());
  const next = await openPeer(world, options);
  await world.run(next.ready(), lease + 100);
  expect(await job.fire([next, member], due)).toBe(0);
});

test('a run is remembered after all voters are replaced', async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  const job = new JobWorld(world);
  await job.fire([m], due);
  await world.run(m.close());
  await replaceAll();
  expect([await job.fire([n], due), await job.fire([n], due + 1_000)]).toEqual([0, 1]);
});

test('a run is remembered after a rolling update with discover', async () => {
  const service = new Service();
  const job = new JobWorld(service.world);
  const old = await service.form('a', 'b', 'c');
  await job.fire(old, due);
  const next = [];
  for (const [at, peer] of old.entries()) {
    next.push(await service.start('def'.charAt(at)));
    await service.world.advance(1_500);
    service.listed.delete('abc'.charAt(at));
    await service.world.run(peer.close(), 1_500);
  }
  expect([await job.fire(next, due), await job.fire(next, due + 1_000)]).toEqual([0, 1]);
});

test('a peer that was paused does not revive an expired result', async () => {
  const service = new Service();
  const { world } = service;
  const [a] = await service.form('a', 'b', 'c');
  await world.run(a.runOnce('x', () => 'old', { keep: 60_000 }));
  world.stall(600_000);
  await world.advance(20_000);
  expect(await world.run(a.runOnce('x', () => 'new', { keep: 60_000 }))).toBe('new');
});

test('a later call does not repeat a run if the only voter crashes during the work', async () => {
  const service = new Service(folder);
  const job = new JobWorld(service.world);
  const [a, b] = await service.form('a', 'b');
  job.holdWork();
  void job.call(a, due).catch(() => {});
  await service.world.settle();
  service.crash('a');
  service.listed.delete('a');
  expect(await service.world.run(job.call(b, due), 3_000)).toBe(false);
  expect(job.runs).toEqual([a.id]);
});

test('results survive voter restarts even if their transfer takes many messages', async () => {
  const { world, a, b, c, job } = await threeWithJob();
  const names = Array.from({ length: 12 }, (_, at) => `result ${at}`);
  const once = (peer: typeof a, text: string) =>
    world.run(
      Promise.all(names.map((it) => peer.runOnce(it, () => text.repeat(60_000), { keep: 1e6 }))),
    );
  await once(a, 'x');
  const [, , next] = [await job.restart(a), await job.restart(b), await job.restart(c)];
  expect((await once(next, 'y')).map((result) => result[0])).toEqual(Array(12).fill('x'));
});

test('a run known to only one survivor is kept when a different peer bootstraps', async () => {
  const service = new Service(folder);
  const job = new JobWorld(service.world);
  const [a, b, c, d, e] = [
    ...(await service.form('a', 'b', 'c')),
    ...(await service.form('d', 'e')),
  ];
  expect(votersOf(d)).toEqual([a.id, b.id, c.id]);
  await job.fire([e], due);
  for (const machine of 'abc') {
    service.crash(machine);
    service.listed.delete(machine);
  }
  await service.world.advance(1_000);
  expect(votersOf(e)).toEqual([d.id]);
  expect(await job.fire([d], due)).toBe(0);
});

test('a replaced result is not revived after its short-lived replacement expires', async () => {
  const { world, a, b, c, m: idle } = await meshOf(['a', 'b', 'c', 'm']);
  await world.run(
    idle.runOnce('x', () => 'revoked', { keep: 1e6 }),
    100,
  );
  await world.run(a.runOnce('x', () => 'short'));
  for (const voter of [a, b, c]) {
    await world.run(voter.close());
    const next = await openPeer(world, { ...voterOptions(voter.id, [...'abc']), members: true });
    await world.run(next.ready(), lease + 100);
  }
  await world.advance(2 * lease);
  expect(await world.run(idle.runOnce('x', () => 'new', { keep: 1e6 }))).toBe('new');
});

test('voters warn if a quorum restarts together, even though no voter is missing', async () => {
  const { a, b, c, job } = await threeWithJob();
  await job.fire([a], due);
  await job.world.advance(100);
  await job.world.run(c.close());
  await job.world.run(b.close());
  for (const id of 'bc') {
    const next = await openPeer(job.world, voterOptions(id, [...'abc']));
    next.on('warning', (warning) => job.warnings.push(warning));
  }
  await job.world.advance(2_000);
  expect(job.warningsOf('records')).toContainEqual(
    expect.stringContaining('when b and c restarted'),
  );
});
