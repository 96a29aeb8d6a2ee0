/** Fixed voters change when an operator rolls out different options (protocol section 16). */

import { describe, expect, test } from 'vitest';
import { urlOf } from '../../support/manual-network.ts';
import { leaseMs, Operator } from '../operator.ts';

describe.each([
  ['without state files', false],
  ['with state files', true],
])('%s', (_, hasDisks) => {
  test('three voters become five, and an added voter holds a lock throughout', async () => {
    const mesh = await Operator.of('abc', {}, hasDisks);
    await mesh.roll('de', 'abcde');
    const lock = await mesh.world.run(mesh.peer('d').acquire('x'));
    await mesh.roll('abc', 'abcde');
    expect(await mesh.outcome()).toMatchObject({ voters: 'abcde', members: false });
    expect(lock.held).toBe(true);
  });

  test('five voters become three, and a removed voter holds a lock until it stops', async () => {
    const mesh = await Operator.of('abcde', {}, hasDisks);
    const lock = await mesh.world.run(mesh.peer('e').acquire('x'));
    await mesh.roll('abc', 'abc');
    expect(await mesh.outcome()).toMatchObject({ voters: 'abc', members: true });
    expect(lock.held).toBe(true);
    lock.signal.addEventListener('abort', () => void lock.release());
    await mesh.stop('de');
    expect(await mesh.outcome()).toMatchObject({ voters: 'abc', members: false });
  });

  test('one voter becomes three, and one again', async () => {
    const mesh = await Operator.of('a', {}, hasDisks);
    await mesh.roll('bca', 'abc');
    expect(await mesh.outcome()).toMatchObject({ voters: 'abc', members: false });
    await mesh.roll('abc', 'a');
    expect(await mesh.outcome()).toMatchObject({ voters: 'a' });
    await mesh.stop('bc');
    expect(await mesh.outcome()).toMatchObject({ voters: 'a', members: false });
  });

  test('a single voter that is rolled back grants no lock that an added peer holds', async () => {
    const mesh = await Operator.of('a', {}, hasDisks);
    await mesh.roll('b', 'abc');
    const lock = await mesh.world.run(mesh.peer('b').acquire('x'));
    await mesh.start('a', 'a');
    const rival = mesh.peer('a').acquire('x');
    await mesh.world.run(
      rival.then(() => expect(lock.held).toBe(false)),
      3 * leaseMs,
    );
  });

  test.each([
    { lease: leaseMs / 2 },
    { lease: leaseMs * 2 },
    { quorum: 3 },
    { replicas: 1 },
    { members: true },
    { allowSteal: true },
    { maxClockDrift: 0.05 },
  ])('%o takes effect, and can be reverted', async (more) => {
    const mesh = await Operator.of('abc', {}, hasDisks);
    const before = await mesh.outcome();
    await mesh.roll('abc', 'abc', more);
    const { lease = leaseMs, ...others } = more;
    expect(await mesh.outcome()).toMatchObject({ leaseMs: lease, ...others });
    await mesh.roll('abc', 'abc');
    expect(await mesh.outcome()).toEqual(before);
  });

  test.each(['d', 'da', 'dab'])('a rollback after %s restores the old voters', async (ids) => {
    const mesh = await Operator.of('abc', {}, hasDisks);
    const before = await mesh.outcome();
    await mesh.roll(ids, 'abd');
    await mesh.outcome();
    await mesh.roll(ids.slice(1), 'abc');
    await mesh.outcome();
    await mesh.stop('d');
    expect(await mesh.outcome()).toEqual(before);
  });

  test.each(['ade', 'abd', 'a', 'def'])('after a full shutdown, %s can start', async (voters) => {
    const mesh = await Operator.of('abc', {}, hasDisks);
    const token = await mesh.world.run(mesh.peer('a').withLock('x', (lock) => lock.token));
    await mesh.stop('abc');
    await mesh.start(voters, voters);
    expect(await mesh.outcome()).toMatchObject({ voters, members: false });
    const next = await mesh.world.run(mesh.peer(voters.charAt(0)).acquire('x'), 1);
    expect(next.token).toBeGreaterThan(token);
  });

  test('a cold start with three different leases completes once the options agree', async () => {
    const mesh = new Operator({ hasDisks });
    for (const [at, id] of [...'abc'].entries()) await mesh.start(id, 'abc', { lease: 1_000 + at });
    await mesh.world.advance(3 * leaseMs);
    expect(mesh.peer('a').status().state).toBe('starting');
    await mesh.start('b', 'abc', { lease: 1_000 });
    await mesh.untilReady('b');
    await mesh.roll('c', 'abc', { lease: 1_000 });
    expect(await mesh.outcome()).toMatchObject({ leaseMs: 1_000 });
  });

  test('the old voters stay active if the new voters never start', async () => {
    const mesh = await Operator.of('abc', {}, hasDisks);
    await mesh.roll('abc', 'abcde');
    expect(await mesh.outcome()).toMatchObject({ voters: 'abc' });
    await mesh.world.run(mesh.peer('a').acquire('x'));
  });

  test('a voter grants no lock alone if its desired voters bootstrapped without it', async () => {
    const mesh = await Operator.of('a', {}, hasDisks);
    await mesh.world.run(mesh.peer('a').withLock('y', () => {}));
    await mesh.stop('a');
    await mesh.start('bc', 'abc');
    await mesh.world.run(mesh.peer('b').acquire('x'), 2 * leaseMs);
    mesh.world.network.silence('a', 'b', 'c');
    await mesh.start('a', 'abc');
    const call = mesh.peer('a').acquire('x', { timeout: 3 * leaseMs });
    await expect(mesh.world.run(call, 4 * leaseMs)).rejects.toThrow('Cannot acquire "x"');
  });

  test('a different service that lists one voter does not take over the mesh', async () => {
    const mesh = await Operator.of('abc', {}, hasDisks);
    const lock = await mesh.world.run(mesh.peer('b').acquire('x'));
    mesh.world.network.cut('a', 'x', 'y');
    await mesh.start('xy', 'axy');
    await mesh.untilReady('x');
    mesh.world.network.mend('a', 'x', 'y');
    await mesh.world.advance(3 * leaseMs);
    await mesh.stop('xy');
    expect(await mesh.outcome()).toMatchObject({ voters: 'abc' });
    expect(lock.held).toBe(true);
  });

  test('a mesh without members does not admit a member that started first', async () => {
    const mesh = new Operator({ hasDisks });
    await mesh.start('ma', 'a');
    await mesh.world.advance(4 * leaseMs);
    expect(mesh.peer('m').status().state).toBe('starting');
    expect(mesh.peer('a').status()).toMatchObject({ state: 'ready', epoch: 0, members: [] });
  });

  test('a quick rolling update changes the mesh once, after the last restart', async () => {
    const mesh = await Operator.of('abc', {}, hasDisks);
    await mesh.roll('ab', 'abc', { lease: leaseMs / 2 });
    expect(mesh.peer('a').status()).toMatchObject({ epoch: 0, change: null });
    await mesh.roll('c', 'abc', { lease: leaseMs / 2 });
    expect(mesh.peer('a').status()).toMatchObject({ epoch: 1, lease: leaseMs / 2 });
  });

  test('two voters become one', async () => {
    const mesh = await Operator.of('ab', {}, hasDisks);
    await mesh.roll('ba', 'a');
    expect(await mesh.outcome()).toMatchObject({ voters: 'a' });
  });

  test('a removed voter can be added again', async () => {
    const mesh = await Operator.of('abcde', {}, hasDisks);
    await mesh.roll('acd', 'acd', { members: true });
    await mesh.outcome();
    await mesh.stop('be');
    await mesh.roll('beacd', 'abcde');
    expect(await mesh.outcome()).toMatchObject({ voters: 'abcde' });
  });

  test('in a mesh with members, a restarted voter does not wait a lease to vote', async () => {
    const mesh = await Operator.of('abc', { members: true }, hasDisks);
    await mesh.roll('m', 'abc');
    const lock = await mesh.world.run(mesh.peer('m').acquire('x'));
    for (const id of 'abca') {
      await mesh.start(id, 'abc', { members: true });
      expect(await mesh.untilReady(id)).toBeLessThan(leaseMs / 4);
    }
    await mesh.outcome();
    expect(lock.held).toBe(true);
    expect(await mesh.world.run(mesh.peer('a').tryAcquire('x'))).toBeNull();
  });
});

test('a voter whose disk is full can be replaced while it runs', async () => {
  const mesh = await Operator.of('abc', {}, true);
  Object.assign(mesh.disks?.get('c') ?? {}, { fault: new Error('ENOSPC') });
  await mesh.start('d', 'abd');
  await mesh.roll('ab', 'abd');
  expect(await mesh.outcome()).toMatchObject({ voters: 'abd' });
});

test('a state file preserves the active voters across a full shutdown', async () => {
  const mesh = await Operator.of('abc', {}, true);
  await mesh.roll('dab', 'abd');
  await mesh.outcome();
  await mesh.stop('abcd');
  await mesh.start('ac', 'abc');
  await mesh.start('b', 'abd');
  expect(await mesh.outcome()).toMatchObject({ voters: 'abd' });
});

test('the password in a URL reaches no other peer and no state file', async () => {
  const mesh = new Operator({ hasDisks: true });
  const sent: string[] = [];
  mesh.world.network.onSend = ({ bytes }) => void sent.push(Buffer.from(bytes).toString('latin1'));
  const voters = { a: 'ws://user:hunter2@a:7400', b: urlOf('b'), c: urlOf('c') };
  await mesh.start('abc', 'abc', { voters });
  await mesh.world.run(mesh.peer('a').acquire('x'), 2 * leaseMs);
  const saved = Buffer.from(mesh.disks?.get('a')?.bytes ?? []).toString('latin1');
  for (const text of [sent.join(), saved]) {
    expect(text).toContain(urlOf('b'));
    expect(text).not.toContain('hunter2');
  }
});

test('a target that only one old voter can reach is proposed less and less often', async () => {
  const mesh = await Operator.of('abc');
  await mesh.roll('dea', 'ade');
  for (const id of 'de') mesh.world.network.cut(id, 'b', 'c');
  await mesh.start('b', 'ade');
  let abandoned = 0;
  mesh.peer('c').on('configuration', ({ change }) => {
    abandoned += Number(change === null);
  });
  await mesh.world.advance(10 * leaseMs);
  expect(abandoned).toBeGreaterThan(1);
  expect(abandoned).toBeLessThanOrEqual(4);
});

test('a single voter that listens answers a tryAcquire made right after its start', async () => {
  const mesh = new Operator({ hasDisks: false });
  await mesh.start('a', 'a');
  expect(await mesh.world.run(mesh.peer('a').tryAcquire('x'), 1_501)).toMatchObject({ held: true });
});
