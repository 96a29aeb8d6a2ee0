/** A mesh of two instances across hosts has one voter. That voter and `doctor` both report this. */

import { describe, expect, test } from 'vitest';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { doctor } from '../../../src/tools/cli/doctor.ts';
import { observePeer } from '../../../src/tools/observer/observe-peer.ts';
import { answered } from '../../support/observed-mesh.ts';
import { folder, Service } from './mesh-world.ts';

const minute = 60_000;

function countWarnings({ warnings }: Service): number {
  return warnings.filter(({ type }) => type === 'one-voter').length;
}

async function stop(service: Service, machine: string, peer: MeshPeer): Promise<void> {
  const closed = peer.close();
  await service.world.advance(10_000);
  await closed;
  service.listed.delete(machine);
}

describe('the one-voter warning', () => {
  test('is emitted once, after five minutes with two instances', async () => {
    const service = new Service();
    await service.form('a', 'b');
    await service.world.advance(4.5 * minute);
    expect(countWarnings(service)).toBe(0);
    await service.world.advance(minute);
    expect(service.warnings).toEqual([
      { type: 'one-voter', message: expect.stringMatching(/no locks .* third host/) },
    ]);
    await service.world.advance(6 * minute);
    expect(countWarnings(service)).toBe(1);
  });

  test('is not emitted in single-host mode', async () => {
    const service = new Service(folder);
    await service.form('a', 'b');
    await service.world.advance(6 * minute);
    expect(countWarnings(service)).toBe(0);
  });

  test('is not emitted during slow rolling updates of one instance', async () => {
    const service = new Service();
    const [a] = await service.form('a');
    await service.world.advance(4 * minute);
    await service.start('b');
    await service.world.advance(3 * minute);
    await stop(service, 'a', a);
    await service.start('c');
    await service.world.advance(3 * minute);
    expect(countWarnings(service)).toBe(0);
  });

  test('is not emitted during a slow rolling update of three instances', async () => {
    const service = new Service();
    const [a, b, c] = await service.form('a', 'b', 'c');
    for (const [machine, peer] of Object.entries({ c, b, a })) {
      await stop(service, machine, peer);
      await service.world.advance(3 * minute);
      await service.start(`new-${machine}`);
      await service.world.advance(500);
    }
    expect(countWarnings(service)).toBe(0);
  });
});

test.each([
  ['two instances', {}, ['a', 'b'], true],
  ['one instance', {}, ['a'], false],
  ['three instances', {}, ['a', 'b', 'c'], false],
  ['two instances in single-host mode', folder, ['a', 'b'], false],
  ['one instance and a command', {}, ['a', 'run-'], false],
])('doctor exits with 0 for %s', async (_, options, machines, oneVoter) => {
  const service = new Service(options);
  const peers: MeshPeer[] = [];
  for (const it of machines) peers.push(await service.start(it, {}, { isObservable: true }));
  await service.world.advance(10_000);
  const view = observePeer(peers.at(-1) ?? expect.unreachable());
  const { exitCode, json, lines } = await answered(service.world, doctor(view));
  expect(exitCode).toBe(0);
  expect(json).toMatchObject({ faults: [], unchecked: [], oneVoter });
  expect(JSON.stringify(lines).includes('third host')).toBe(oneVoter);
});
