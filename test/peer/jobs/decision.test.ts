/** A version 2 peer detects an occurrence only by its lock (rule 15.8). */

import { expect, test } from 'vitest';
import { voterOptions } from '../../support/world.ts';
import { openOld } from '../old-peer.ts';
import { due, lease, threeWithJob } from './job-world.ts';

const lockName = `job@${due}`;

async function besideOldPeer() {
  const mesh = await threeWithJob({ members: true });
  const old = await openOld(mesh.world, 'o', voterOptions('o', [...'abc']));
  await mesh.world.run(old.ready(), 1_000);
  return { ...mesh, old };
}

test("an occurrence's lock outlasts its run, and its record outlasts the lock", async () => {
  const { world, a, b, job, old } = await besideOldPeer();
  job.options = { remember: lease };
  expect(await job.fire([a, b], due)).toBe(1);
  await world.advance(lease - 1);
  expect(await world.run(old.tryAcquire(lockName))).toBeNull();
  await world.advance(2);
  expect((await world.run(a.query())).held).toEqual([]);
  expect(await job.fire([a, b], due)).toBe(0);
});

test('an occurrence that a version 2 peer locked is skipped, even after the release', async () => {
  const { world, a, b, job, old } = await besideOldPeer();
  const lock = await world.run(old.acquire(lockName));
  expect(await job.fire([a], due)).toBe(0);
  await world.run(lock.release());
  expect(await job.fire([b], due)).toBe(0);
  expect(await job.fire([b], due + 1_000)).toBe(1);
});

test('a call is skipped if it took so long that a version 2 lock may be gone', async () => {
  const { world, a, job } = await besideOldPeer();
  const call = job.call(a, due);
  world.stall(lease / 2 + 1);
  expect(await world.run(call, 1_000)).toBe(false);
  expect(job.warningsOf('job-skipped')).toEqual([expect.stringContaining('older')]);
  expect(await job.fire([a], due)).toBe(1);
});
