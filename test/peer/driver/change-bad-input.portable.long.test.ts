/**
 * A proposal with a bad target fails with a clear error or keeps the old configuration. No lock is
 * lost.
 */

import { expect, test } from 'vitest';
import { urlOf } from '../../support/manual-network.ts';
import { errorOf } from '../../support/waiting.ts';
import { meshOfThree, openPeer, voterOptions } from '../../support/world.ts';
import { changingMesh, leaseMs, partsOf, propose } from '../change-world.ts';

/** A mesh in which m holds x. */
async function heldMesh() {
  const mesh = await changingMesh();
  const { world, b, m, n } = mesh;
  const lock = await world.run(m.acquire('x'));
  const expectUnchanged = async (): Promise<void> => {
    await world.advance(1.2 * leaseMs);
    expect(partsOf(b).mesh.state).toMatchObject({ epoch: 0, target: null });
    expect(lock.held).toBe(true);
    expect(await world.run(n.tryAcquire('x'))).toBeNull();
    expect(await world.run(n.tryAcquire('y'))).not.toBeNull();
  };
  return { ...mesh, expectUnchanged };
}

function ids(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `v${at}`);
}

test('an invalid target is rejected immediately', async () => {
  const { world, a, m, expectUnchanged } = await heldMesh();
  expect(() => propose(a, [])).toThrow('voters must be an object with 1 to 32 entries, received 0');
  expect(() => propose(a, ids(33))).toThrow(
    'voters must be an object with 1 to 32 entries, received 33',
  );
  expect(() => propose(a, 'abc', { lease: 5 })).toThrow('lease must be an integer from 100');
  const { mesh, proposals } = partsOf(a);
  const moveC = (url: string) =>
    proposals.propose({ ...mesh.state.configuration, addresses: [urlOf('a'), urlOf('b'), url] });
  const refusals = [
    [moveC('ws://B:7400'), 'voters.c must be different from the URL of b, received "ws://B:7400"'],
    [moveC('ws://c:d'), 'voters.c must be a URL such as ws://10.0.0.1:7400, received "ws://c:d"'],
    [propose(m, 'ab'), 'this peer is not a voter. Propose the change from a voter'],
  ] as const;
  const errors = await world.run(Promise.all(refusals.map(([call]) => errorOf(call))));
  expect(errors).toMatchObject(
    refusals.map(([, why]) => ({ message: `Cannot change the mesh: ${why}` })),
  );
  await expectUnchanged();
});

test('a change is rejected if the old and new voters together exceed 32', async () => {
  const { world, a, m, join } = await changingMesh();
  const lock = await world.run(m.acquire('x'));
  await Promise.all(ids(30).map((id) => join(id)));
  await expect(world.run(propose(a, ids(30)), 1)).rejects.toThrow(
    'more than 32 voters combined. Change the voters in',
  );
  expect([partsOf(a).mesh.state.ballot, lock.held]).toEqual([0, true]);
});

test('a mesh without members: true cannot change its configuration', async () => {
  const { world, a } = await meshOfThree();
  await expect(world.run(propose(a, 'ab'), 1)).rejects.toThrow('Set members: true on all peers');
});

test('the error names a URL that does not lead to its voter, and the cause', async () => {
  const { world, a, join, expectUnchanged } = await heldMesh();
  await join('d');
  await join('mute');
  world.network.silence('a', 'mute');
  await openPeer(world, { ...voterOptions('e', ['e']), secret: 'the secret of another service' });
  const faults = [
    ['m', urlOf('m'), 'connection-refused'], // a member that does not listen
    ['d', urlOf('typo'), 'connection-refused'],
    ['a', urlOf('typo'), 'connection-refused'],
    ['b', urlOf('typo'), 'connection-refused'],
    ['f', urlOf('d'), 'wrong-peer'],
    ['e', urlOf('e'), 'secret'],
    ['mute', urlOf('mute'), 'timeout'],
  ] as const;
  for (const [voter, url, code] of faults) {
    const call = errorOf(propose(a, 'abc', { voters: { [voter]: url } }));
    const error = await world.run(call, code === 'timeout' ? leaseMs : 0);
    expect(error).toMatchObject({ reason: 'unreachable', peers: [voter], cause: { code } });
    expect(String(error)).toContain(`cannot reach ${voter} at "${url}" (`);
  }
  await expectUnchanged();
});

test('the error for a url hides its password, and lists every voter that fails', async () => {
  const { world, a } = await changingMesh();
  const voters = { d: 'ws://user:hunter2@d:7400' };
  const error = await world.run(errorOf(propose(a, 'abcde', { voters })));
  expect(error).toMatchObject({ peers: ['d', 'e'] });
  expect(String(error)).toContain('cannot reach d at "ws://d:7400"');
  expect(String(error)).not.toContain('hunter2');
});

test('a change does not begin if the new voters listen but are not linked', async () => {
  const { world, a, expectUnchanged } = await heldMesh();
  for (const id of 'de') await openPeer(world, voterOptions(id, [...'de']));
  const error = await world.run(errorOf(propose(a, 'ade')), leaseMs);
  expect(error).toMatchObject({ reason: 'unreachable', peers: ['d', 'e'] });
  await expectUnchanged();
});

test.each(['crash', 'silence'])('a %s of new voters aborts a change in progress', async (how) => {
  const { world, a, join, expectUnchanged } = await heldMesh();
  for (const id of 'def') await join(id);
  const proposed = propose(a, 'def');
  while (partsOf(a).mesh.state.target === null) await world.step();
  for (const id of 'de') {
    if (how === 'crash') world.network.crash(id);
    world.network[how === 'crash' ? 'cut' : 'silence'](id, ...'abcfmn');
  }
  expect(await world.run(proposed, leaseMs)).toMatchObject({ epoch: 0, target: null });
  await expectUnchanged();
});

test('a second proposal is rejected while the first is in progress', async () => {
  const { world, a } = await changingMesh();
  const first = propose(a, 'ab');
  await expect(propose(a, 'ac')).rejects.toMatchObject({ reason: 'busy' });
  expect(await world.run(first)).toMatchObject({ epoch: 1 });
});
