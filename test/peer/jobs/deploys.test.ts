/** The mesh remembers a fire while its processes come and go (protocol.md, section 14). */

import { expect, test } from 'vitest';
import { meshOf, openPeer, voterOptions } from '../../support/world.ts';
import { changingMesh } from '../change-world.ts';
import { folder, Service, votersOf } from '../discovery/mesh-world.ts';
import { due, JobWorld, lease, threeWithJob } from './job-world.ts';

test('through a restart of each fixed voter, with no call in between', async () => {
  const { a, b, c, job } = await threeWithJob();
  await job.fire([a], due);
  const next = [await job.restart(a), await job.restart(b), await job.restart(c)];
  expect([await job.fire(next, due), await job.fire(next, due + 1_000)]).toEqual([0, 1]);
  expect(job.warningsOf('records')).toEqual([]);
});

test('if the only other voter that knew it has restarted', async () => {
  const { world, a, b, c, job } = await threeWithJob();
  world.network.cut('c', 'a', 'b');
  await job.fire([a], due);
  world.network.mend('c', 'a', 'b');
  await world.advance(2_000);
  const next = await job.restart(b);
  world.network.crash('a');
  expect(await job.fire([next, c], due)).toBe(0);
});

test('a voter that restarts while another is missing warns, and goes on', async () => {
  const { a, b, c, job } = await threeWithJob();
  await job.fire([a], due);
  await job.world.run(c.close());
  const next = await job.restart(b, lease + 100);
  expect(job.warningsOf('records')).toEqual([expect.stringContaining('from c within one lease')]);
  expect([await job.fire([next], due), await job.fire([next], due + 1_000)]).toEqual([0, 1]);
});

test('the first job of a mesh does not wait for a voter that is silent', async () => {
  const { a, b, job } = await threeWithJob();
  job.world.network.silence('c', 'a', 'b');
  expect([await job.fire([a, b], due), job.warningsOf('records')]).toEqual([1, []]);
});

test('a single voter gets it back from a member that has started since', async () => {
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

test('through a change of all voters', async () => {
  const { world, m, n, replaceAll } = await changingMesh();
  const job = new JobWorld(world);
  await job.fire([m], due);
  await world.run(m.close());
  await replaceAll();
  expect([await job.fire([n], due), await job.fire([n], due + 1_000)]).toEqual([0, 1]);
});

test('through a rolling update with discover', async () => {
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

test('but a peer that was paused brings back no result that has expired', async () => {
  const service = new Service();
  const { world } = service;
  const [a] = await service.form('a', 'b', 'c');
  await world.run(a.runOnce('x', () => 'old', { keep: 60_000 }));
  world.stall(600_000);
  await world.advance(20_000);
  expect(await world.run(a.runOnce('x', () => 'new', { keep: 60_000 }))).toBe('new');
});

test('if the only voter crashes in the work, before the other instance has called', async () => {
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

test('if its records need many copies', async () => {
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

test('if only a survivor knows it, and another peer founds the next mesh', async () => {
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

test('but a replaced result does not come back once its short successor has expired', async () => {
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

test('a quorum that restarts together warns, although no voter is missing', async () => {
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
