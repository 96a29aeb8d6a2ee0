/** The pacer on the real event loop, with a manual clock. */

import { expect, test } from 'vitest';
import { JobPacer } from '../../../src/peer/jobs/schedules/job-pacer.ts';
import { gate } from '../../support/waiting.ts';
import { World } from '../../support/world.ts';

test.each([
  [100, 1],
  [0, 24],
])('if each job blocks for %d ms, at most %d run in one event-loop turn', async (ms, expected) => {
  const world = new World();
  const pacer = new JobPacer({ ...world.runtime('a'), endOfTurn: setImmediate });
  const counts = { holding: 0, inTurn: 0, inTurnMax: 0 };
  const job = async () => {
    await pacer.admit('claim');
    // No job holds its lock while it waits for a different job's work.
    expect(++counts.holding).toBe(1);
    await pacer.admit('work');
    counts.holding--;
    counts.inTurnMax = Math.max(counts.inTurnMax, ++counts.inTurn);
    world.stall(ms);
    setImmediate(() => counts.inTurn--);
  };
  await Promise.all(Array.from({ length: 200 }, job));
  expect(counts.inTurnMax).toBe(expected);
});

test('claims wait while the disk has a backlog, but lock holders do not', async () => {
  const pacer = new JobPacer({ ...new World().runtime('a'), endOfTurn: setImmediate });
  const disk = gate();
  for (let task = 0; task < 32; task++) void pacer.onDisk(disk.opened);
  const claim = pacer.admit('claim').then(() => 'admitted');
  await pacer.admit('work');
  await new Promise(setImmediate);
  expect(await Promise.race([claim, 'waiting'])).toBe('waiting');
  disk.open();
  expect(await claim).toBe('admitted');
});
