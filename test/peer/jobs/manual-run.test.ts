/** `job.run()` on the manual clock. */

import { expect, test } from 'vitest';
import type { ScheduleOptions } from '../../../src/peer/api/schedule.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import { knownRuns } from '../../../src/tools/observer/voter-runs.ts';
import { gate } from '../../support/waiting.ts';
import { isSettled, onePeer } from '../../support/world.ts';
import { error, fail, hour, scheduleOn, type Work } from './schedule-on.ts';

async function oneJob(options: ScheduleOptions & { work?: Work } = {}) {
  const mesh = await onePeer();
  const scheduled = scheduleOn(mesh, 60_000, options);
  return { ...mesh, ...scheduled, run: () => scheduled.jobs[0]?.run() };
}

test('rejects with the error of the work, adds no retry, and keeps the next due time', async () => {
  const { run, starts, world } = await oneJob({ retries: 2, work: fail });
  await expect(world.run(run())).rejects.toBe(error);
  await world.advance(59_500);
  expect(starts).toEqual(['0#1 at 1', '60#1 at 60']);
});

test('takes the place of a run that is due, and leaves its retries to the schedule', async () => {
  const { run, starts, world } = await oneJob({ catchUp: hour, retries: 2, work: fail });
  await expect(world.run(run())).rejects.toBe(error);
  await world.advance(30_000);
  expect(starts).toEqual(['0#1 at 1', '0#2 at 2', '0#3 at 6']);
});

test('cancels the pending retries if it succeeds', async () => {
  const work: Work = ({ attempt }) => attempt === 1 && fail();
  const { run, starts, world } = await oneJob({ catchUp: hour, retries: 2, work });
  await world.settle();
  await world.run(run());
  await world.advance(30_000);
  expect(starts).toEqual(['0#1 at 1', '0#2 at 1']);
});

test('waits for the running attempt', async () => {
  const { open, opened } = gate();
  const { run, starts, world } = await oneJob({ work: () => opened });
  const both = Promise.all([run(), run()]);
  await world.advance(5_000);
  open();
  await world.run(both);
  expect(starts).toEqual(['0#1 at 1', '0#2 at 6']);
});

test('does not make the schedule repeat a due time that ran on a faster clock', async () => {
  const { run, starts, world } = await oneJob();
  await world.advance(60_000);
  world.wallAtZero -= 20_000;
  await world.run(run());
  await world.advance(80_000);
  expect(starts).toEqual(['60#1 at 60', '60#2 at 41', '120#1 at 120']);
});

test('rejects at maxHold, and records the failure immediately', async () => {
  const { peer, run, world } = await oneJob({ maxHold: 3_000, work: () => gate().opened });
  await expect(world.run(run(), 4_000)).rejects.toMatchObject({ reason: 'max-hold' });
  const { driver } = peerParts.get(peer)?.core ?? expect.unreachable();
  expect(knownRuns(driver, world.now)).toMatchObject([{ end: { outcome: 'failed' } }]);
});

test('fails instead of hanging if its caller holds the lock', async () => {
  const { peer, run, world } = await oneJob();
  const nested = peer.locks.request('job', run);
  await expect(world.run(nested, 15_000)).rejects.toMatchObject({ code: 'ERR_REENTRANT' });
});

test('delays stop(), and rejects after stop() or close()', async () => {
  const { open, opened } = gate();
  const { peer, run, stop, world } = await oneJob({ work: () => opened });
  const running = run();
  await world.settle();
  const stopped = stop();
  expect(await isSettled(world, stopped)).toBe(false);
  open();
  await world.run(Promise.all([running, stopped]));
  await expect(world.run(run())).rejects.toMatchObject({ name: 'InvalidStateError' });
  await world.run(peer.close());
  await expect(world.run(run())).rejects.toMatchObject({ code: 'ERR_PEER_CLOSED' });
});
