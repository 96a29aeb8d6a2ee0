/** The pacer on the real event loop. */

import { expect, test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { JobPacer } from '../../../src/peer/jobs/schedules/job-pacer.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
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

// The test above imitates a job. Only real schedules show whether the work follows its admission
// immediately, or first waits for a save that finishes together with others.
test('with saved runs, the event loop turns between jobs that block it', async () => {
  await using peer = await createPeer({
    discover: temporaryFolder(),
    lease: 60_000,
    logger: false,
  });
  const events = [];
  const finished = gate();
  const work = () => {
    events.push('job');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12);
    setImmediate(() => events.push('turn') === 60 && finished.open());
  };
  for (let job = 0; job < 30; job++) peer.schedule(`job ${job}`, 1e12, work, { catchUp: 1e12 });
  await finished.opened;
  expect(events.join()).not.toContain('job,job,job');
});

test('with catchUp, a restart between jobs that are due together runs each once', async () => {
  const options = { discover: temporaryFolder(), lease: 60_000, logger: false };
  const names = Array.from({ length: 12 }, (_, job) => `job ${job}`);
  const runs = [];
  async function serveUntil(runCount) {
    await using peer = await createPeer(options);
    const shutdown = gate();
    for (const name of names) {
      const work = () => {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12);
        // Like SIGTERM, this is handled only when the event loop turns.
        if (runs.push(name) === runCount) setImmediate(shutdown.open);
      };
      peer.schedule(name, 1e12, work, { catchUp: 1e12 });
    }
    await shutdown.opened;
    const started = [...runs];
    await peer.close({ drain: 30_000 });
    expect(runs).toEqual(started);
  }
  await serveUntil(1);
  expect(runs.length).toBeLessThan(names.length);
  await serveUntil(names.length);
  expect(runs.toSorted()).toEqual(names.toSorted());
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
