/** Which peers link during a rolling update, and which URLs they dial (rules 16.12, 16.13). */

import { expect, test } from 'vitest';
import { VersionGate } from '../../../src/peer/connections/admission.ts';
import { CurrentMesh } from '../../../src/peer/options/current-mesh.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { urlOf } from '../../support/manual-network.ts';
import { voterOptions } from '../../support/world.ts';
import { openOld } from '../old-peer.ts';
import { leaseMs, Operator } from '../operator.ts';

test('a peer with a wrong URL for a voter dials the URL in the active configuration', async () => {
  const mesh = await Operator.of('abc', { members: true });
  await mesh.roll('m', 'abc', { voters: { a: urlOf('a'), b: urlOf('b'), c: urlOf('gone') } });
  await mesh.roll('a', 'abc', { members: true });
  await mesh.stop('b');
  await mesh.world.run(mesh.peer('m').acquire('x'), leaseMs);
});

test('a non-voter is refused if its options and its other voter URLs differ', async () => {
  const mesh = await Operator.of('abc');
  await mesh.start('d', 'abd', { voters: { a: urlOf('a'), b: urlOf('other'), d: urlOf('d') } });
  await mesh.world.advance(3 * leaseMs);
  expect(mesh.peer('a').status()).toMatchObject({ epoch: 0, members: [] });
});

test('an old voter that restarts with only new voters does not merge the two meshes', async () => {
  const mesh = await Operator.of('abc');
  const lock = await mesh.world.run(mesh.peer('b').acquire('x'));
  await mesh.start('adef', 'def', { members: true });
  await mesh.world.advance(3 * leaseMs);
  expect(mesh.peer('b').status().voters).toMatchObject([
    { id: 'a', state: 'unreachable' },
    { id: 'b', state: 'voting' },
    { id: 'c', state: 'voting' },
  ]);
  expect(lock.held).toBe(true);
});

test('a version 2 member keeps its lock during a rolling update of the lease', async () => {
  const mesh = await Operator.of('abc', { members: true });
  const old = await openOld(mesh.world, 'o', { ...voterOptions('o', [...'abc']), lease: leaseMs });
  const lock = await mesh.world.run(old.acquire('x'), leaseMs);
  await mesh.roll('abc', 'abc', { members: true, lease: 1_000 });
  await mesh.world.advance(3 * leaseMs);
  expect(lock.held).toBe(true);
  expect(mesh.peer('a').status().rollout).toMatchObject({ code: 'old-version' });
});

test.each([
  [true, 32, leaseMs],
  [true, 0, 0],
  [false, 32, 0],
])('with members %s and ballot %i, version 2 is refused for %i ms', (members, ballot, ms) => {
  const options = resolveOptions({ ...voterOptions('a', [...'abc']), members, lease: leaseMs });
  const mesh = new CurrentMesh(options, true);
  const gate = new VersionGate(mesh);
  mesh.adopt({ ...mesh.state, ballot });
  gate.onMeshChanged(5_000);
  const delays = [0, leaseMs - 1, leaseMs];
  expect(delays.find((delay) => gate.admits(mesh.options, 5_000 + delay))).toBe(ms);
});

test('version 2 is refused if the options have changed during its handshake', () => {
  const mesh = new CurrentMesh(resolveOptions(voterOptions('a', [...'abc'])), true);
  const gate = new VersionGate(mesh);
  const compared = mesh.options;
  mesh.adopt({ ...mesh.state, configuration: { ...mesh.state.configuration, leaseMs: 1_234 } });
  gate.onMeshChanged(0);
  expect([gate.admits(compared, 60_000), gate.admits(mesh.options, 0)]).toEqual([false, true]);
});
