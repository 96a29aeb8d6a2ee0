/** Schedules whose disk is slow, stalled or full, on the manual clock. */

import { expect, test, vi } from 'vitest';
import { latestSavedRun } from '../../../src/peer/jobs/schedules/saved-run-format.ts';
import { gate, warningsOf } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';
import { hour, scheduleOn } from './schedule-on.ts';

/** Starts a peer whose disk handles one call at a time. */
async function setUp(kind = 'runDirectory') {
  const files = new Map();
  const disk = { callMs: 0, calls: 0, isFull: false, last: Promise.resolve() };
  const later = (action) => {
    disk.calls++;
    const delay = () => disk.callMs && new Promise((done) => setTimer(disk.callMs, done));
    disk.last = disk.last.then(delay);
    return disk.last.then(action);
  };
  const append = (name, text) => {
    if (disk.isFull) throw new Error('ENOSPC');
    files.set(name, (files.get(name) ?? '') + text);
  };
  const runDirectory = {
    list: (hash) => later(() => (files.has(`${hash}/1`) ? ['1'] : [])),
    read: (name) => later(() => files.get(name)),
    append: (name, text) => later(() => append(name, text)),
    createDirectory: async () => {},
    flush: async () => {},
  };
  const mesh = await onePeer({}, { [kind]: runDirectory });
  const runtime = mesh.world.runtime('a');
  const setTimer = (ms, callback) => runtime.setTimer(ms, callback);
  const stall = () => {
    const { open, opened } = gate();
    disk.last = opened;
    return open;
  };
  const saved = () => [...files.values()].map((text) => latestSavedRun(text, expect.fail));
  const outcomes = () => saved().map(({ run }) => run.end?.outcome);
  return { ...mesh, disk, files, outcomes, runtime, saved, stall };
}

test.each([
  [200, 10],
  [50, 200],
  [1, 950],
  [2, 5_000],
])('%d jobs start in time and are saved if a call takes %d ms', async (count, callMs) => {
  const { disk, outcomes, peer, runtime, world } = await setUp();
  const delays = [];
  for (let job = 0; job < count; job++)
    peer.schedule(`job ${job}`, 60_000, ({ due }) => void delays.push(runtime.wall() - due));
  await world.advance(1_000);
  disk.callMs = callMs;
  await world.advance(110_000);
  expect(delays).toHaveLength(count);
  expect(Math.max(...delays)).toBeLessThan(2_300);
  expect(outcomes()).toEqual(Array(count).fill('succeeded'));
});

test('across hosts, all jobs run, and the first 1,000 are saved', async () => {
  const { outcomes, peer, world } = await setUp('localRunDirectory');
  const work = vi.fn();
  for (let job = 0; job < 1_005; job++) peer.schedule(`job ${job}`, 60_000, work);
  await world.advance(61_000);
  expect([work.mock.calls.length, outcomes().length]).toEqual([1_005, 1_000]);
});

test('a stalled disk gets one call from a frequent job, and later its last run', async () => {
  const mesh = await setUp();
  const { disk, saved, stall, world } = mesh;
  const work = vi.fn();
  const { stop } = scheduleOn(mesh, 2_000, { work });
  await world.advance(100);
  const resume = stall();
  disk.calls = 0;
  await world.advance(20_000);
  await world.run(stop());
  expect([work.mock.calls.length, disk.calls]).toEqual([10, 1]);
  resume();
  await world.advance(10);
  expect(saved()).toMatchObject([{ run: { fire: +work.mock.lastCall[0].due } }]);
});

test.each(['before', 'after'])('a later holder that saves %s a late save wins', async (order) => {
  const mesh = await setUp();
  const { files, saved, stall, world } = mesh;
  const [job] = scheduleOn(mesh, hour).jobs;
  await world.run(job.run(), 10);
  const resume = stall();
  await world.run(job.run().then(job.stop), 2_000);
  const [name] = files.keys();
  const [first] = saved();
  const append = (line) => files.set(name, `${files.get(name)}${JSON.stringify(line)}\n`);
  // The later holder has read the file before this line of an earlier holder arrives.
  const earlier = { ...first, version: 1, sequence: first.sequence + 1 };
  const later = { ...earlier, token: 2 * first.token };
  append(earlier);
  if (order === 'before') append(later);
  resume();
  await world.advance(10);
  if (order === 'after') append(later);
  expect(saved()).toMatchObject([{ token: later.token }]);
});

test('a blocked event loop is not mistaken for a slow disk', async () => {
  const mesh = await setUp();
  const resume = mesh.stall();
  const { starts, warnings } = scheduleOn(mesh, hour, { catchUp: hour });
  await mesh.world.advance(10);
  mesh.world.stall(2_000);
  await mesh.world.advance(1);
  resume();
  await mesh.world.advance(10);
  expect([starts.length, warnings()]).toEqual([1, []]);
});

test.each([
  ['stalled', 'scheduled'],
  ['full', 'scheduled'],
  ['full', 'stopped'],
])('a drain waits for a %s disk to save the outcome of a %s job', async (fault, state) => {
  const mesh = await setUp();
  const { disk, outcomes, peer, stall, world } = mesh;
  let resume = () => {};
  const work = () => {
    if (fault === 'full') disk.isFull = true;
    else resume = stall();
  };
  const { stop } = scheduleOn(mesh, hour, { catchUp: hour, work });
  await world.advance(5_000);
  if (state === 'stopped') await world.run(stop());
  void peer.close({ drain: 10_000 });
  await world.advance(5_000);
  expect([peer.status().state, outcomes()]).toEqual(['closing', [undefined]]);
  disk.isFull = false;
  resume();
  await world.advance(500);
  expect([peer.status().state, outcomes()]).toEqual(['closed', ['succeeded']]);
});

test.each([
  [0, 100],
  [5_000, 5_100],
  [Infinity, 30_500],
])('with a drain of %d ms, a broken disk delays close() by less than %d ms', async (drain, ms) => {
  const mesh = await setUp();
  mesh.disk.isFull = true;
  scheduleOn(mesh, hour, { catchUp: hour });
  await mesh.world.advance(100);
  void mesh.peer.close({ drain });
  await mesh.world.advance(ms);
  expect(mesh.peer.status().state).toBe('closed');
});

test.each([
  ['does not wait for a directory that has never worked', 0, 'closed'],
  ['waits for a directory that has an outdated run', 1_500, 'closing'],
])('across hosts, a drain %s', async (_, workingMs, state) => {
  const mesh = await setUp('localRunDirectory');
  scheduleOn(mesh, 1_000, { retries: 2 });
  await mesh.world.advance(workingMs);
  mesh.disk.isFull = true;
  await mesh.world.advance(2_200);
  void mesh.peer.close({ drain: 20_000 });
  await mesh.world.advance(500);
  expect(mesh.peer.status().state).toBe(state);
});

test('close() without a drain saves the backlog of a slow disk', async () => {
  const { disk, outcomes, peer, world } = await setUp();
  disk.callMs = 10;
  const jobs = Array.from({ length: 200 }, (_, job) => peer.schedule(`${job}`, hour, () => {}));
  await world.advance(5_000);
  await world.run(Promise.all(jobs.map((job) => job.run())), 2_100);
  expect(outcomes()).not.toContain('succeeded');
  const atClose = await world.run(peer.close().then(outcomes), 5_000);
  expect(atClose).toEqual(Array(200).fill('succeeded'));
});

test('a stalled disk does not extend the 7 s that close() gives a running job', async () => {
  const { peer, stall, world } = await setUp();
  const { open: finish, opened } = gate();
  void peer.schedule('job', hour, () => opened).run();
  await world.advance(100);
  stall();
  void peer.close();
  await world.advance(4_000);
  finish();
  await world.advance(2_900);
  expect(peer.status().state).toBe('closing');
  await world.advance(200);
  expect(peer.status().state).toBe('closed');
});

test('a job that cannot repeat does not hold up the drain on a broken disk', async () => {
  const { disk, peer, world } = await setUp();
  disk.isFull = true;
  await world.run(peer.schedule('job', hour, () => {}).run(), 10);
  const warnings = warningsOf(peer);
  void peer.close({ drain: 20_000 });
  await world.advance(500);
  expect(peer.status().state).toBe('closed');
  expect(warnings.at(-1).message).toMatch('Closing without saving the last run of 1 job.');
});
