/** Meshes of real processes that are each large in one dimension, with faults during the run. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'vitest';
import { Mesh } from './mesh.ts';
import { around } from './network.ts';
import { sizes } from './sizes.ts';

const { voters, members, held, waiters, names, lease } = sizes;
const plan = { options: { lease, limits: { waitersMax: waiters + 1 } }, patienceMs: 600_000 };
const heapGrowthMax = 10_000_000;

test(`${voters} voters take turns through a crash and a partition`, async () => {
  const peers = { a: voters / 4, b: voters / 4, c: voters / 4, d: voters / 4 };
  await Mesh.run({ ...plan, voters: Object.keys(peers), peers }, (mesh) => takeTurns(mesh, 'd'));
});

test(`${members} members take turns through a crash and a partition`, async () => {
  const peers = { m: members / 2, n: members / 2 };
  await Mesh.run({ ...plan, members: Object.keys(peers), peers }, (mesh) => takeTurns(mesh, 'n'));
});

test(`${held} held locks survive a crash, and only a cut-off holder loses any`, async () => {
  await Mesh.run({ ...plan, members: ['m'] }, (mesh) => holdMany(mesh, held / 2));
});

test(`${waiters} waiters are served after the holder is killed`, async () => {
  await Mesh.run(plan, (mesh) => waitForKilledHolder(mesh, waiters / 2));
});

test(`${names} names that are locked once do not grow the heap`, async () => {
  await Mesh.run(plan, (mesh) => lockNamesOnce(mesh, names));
});

test(`${5 * waiters} calls in one turn overload a peer, and the mesh keeps granting`, async () => {
  await Mesh.run(plan, async (mesh) => {
    const outcomes = await mesh.dispatch('a', 'overload', 5 * waiters);
    assert(outcomes.includes('granted') && outcomes.includes('ERR_OVERLOADED'), `${outcomes}`);
    await mesh.dispatch('b', 'take', 'x');
  });
});

/** Every peer that can gets its turns: during a crash, during a partition, and afterwards. */
async function takeTurns(mesh: Mesh, cutOff: string): Promise<void> {
  const turnsWithout = (absent: string): Promise<unknown> => {
    const present = mesh.names.filter((name) => name !== absent);
    return Promise.all(present.map((name) => mesh.dispatch(name, 'queue', 'x', 3)));
  };
  await Promise.all([turnsWithout('a'), mesh.kill('a')]);
  await mesh.start('a');
  const heal = mesh.network.silence(around(cutOff));
  await Promise.all([turnsWithout(cutOff), sleep(1.2 * mesh.lease)]);
  heal();
  await mesh.dispatchAll('queue', 'x', 3);
}

async function holdMany(mesh: Mesh, each: number): Promise<void> {
  for (const name of ['a', 'm']) await mesh.dispatch(name, 'takeMany', name, each, 'keep');
  await mesh.kill('c');
  await mesh.start('c');
  assert.deepEqual(await mesh.dispatch('m', 'look'), { held: each, aborted: 0 });
  mesh.network.silence(around('m'));
  await mesh.dispatch('b', 'takeMany', 'm', each, 'keep');
  assert.deepEqual(await mesh.dispatch('m', 'look'), { held: 0, aborted: each });
  assert.deepEqual(await mesh.dispatch('a', 'look'), { held: each, aborted: 0 });
}

async function waitForKilledHolder(mesh: Mesh, each: number): Promise<void> {
  await mesh.dispatch('c', 'take', 'x');
  const served = ['a', 'b'].map((name) => mesh.dispatch(name, 'queue', 'x', each));
  await mesh.kill('c');
  await Promise.all(served);
}

async function lockNamesOnce(mesh: Mesh, count: number): Promise<void> {
  await mesh.dispatch('a', 'takeMany', 'early', 0.1 * count, 'release');
  const heap = await mesh.dispatch('a', 'heap');
  const locked = ['a', 'b'].map((name) =>
    mesh.dispatch(name, 'takeMany', name, 0.45 * count, 'release'),
  );
  await mesh.kill('c');
  await Promise.all([mesh.start('c'), ...locked]);
  const growth = (await mesh.dispatch('a', 'heap')) - heap;
  assert(growth < heapGrowthMax, `The heap grew by ${growth} bytes`);
}
