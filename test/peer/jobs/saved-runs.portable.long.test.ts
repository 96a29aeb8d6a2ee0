/** Saved runs in a real directory, on the manual clock. Each start follows a full shutdown. */

import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { recentRuns } from '../../../src/peer/jobs/records/recent-runs.ts';
import { latestSavedRun } from '../../../src/peer/jobs/schedules/saved-run-format.ts';
import { RunDirectory } from '../../../src/peer/runtime/run-directory.ts';
import { isWindows } from '../../support/systems.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { gate } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';
import { due } from './job-world.ts';
import { error, fail, hour, scheduleOn } from './schedule-on.ts';

const hang = () => gate().opened;

function host() {
  const runDirectory = new RunDirectory(temporaryFolder());
  onTestFinished(() => runDirectory.close());
  const { path } = runDirectory;
  const flush = vi.spyOn(runDirectory, 'flush');
  const append = vi.spyOn(runDirectory, 'append');
  const others = ['list', 'read', 'createDirectory', 'remove', 'removeDirectory'];
  const spies = [append, flush, ...others.map((name) => vi.spyOn(runDirectory, name))];
  const calls = () => spies.flatMap(({ mock }) => mock.results.map(({ value }) => value));
  let clockMs = 0;
  /** Runs an hourly job for a minute. The peer is then abandoned, as in a crash. */
  const start = async ({ when = hour, ...options } = {}, mesh = 'billing') => {
    const { peer, world } = await onePeer({ mesh }, { runDirectory });
    // The disk is real, so the manual clock must wait for it.
    const settle = world.settle.bind(world);
    world.settle = async () => {
      for (let count = -1; count !== calls().length; await settle()) {
        count = calls().length;
        await Promise.allSettled(calls());
      }
    };
    world.wallAtZero += clockMs;
    clockMs += 60_000;
    const job = scheduleOn({ peer, world }, when, { catchUp: hour, ...options });
    await world.advance(59_000);
    return { ...job, world };
  };
  const pass = (ms: number) => {
    clockMs += ms;
  };
  const files = () =>
    readdirSync(path).flatMap((hash) =>
      readdirSync(join(path, hash)).map((name) => join(path, hash, name)),
    );
  const recent = () => {
    const run = latestSavedRun(readFileSync(files().at(-1) ?? '', 'utf8'), expect.unreachable)?.run;
    return run && recentRuns(run);
  };
  return { append, files, flush, pass, path, recent, runDirectory, start };
}

test('a finished run is not repeated, and leaves one file', async () => {
  const { files, start } = host();
  expect((await start()).starts).toEqual(['0#1 at 1']);
  const { starts, warnings } = await start();
  expect([starts, warnings()]).toEqual([[], []]);
  expect(files()).toHaveLength(1);
});

test.each([
  [{ catchUp: undefined, retries: 0 }, 1],
  [{ catchUp: undefined, retries: 2 }, 3],
  [{ retries: 0 }, 2],
  [{ retries: 1 }, 3],
])('with %j, a job that crashes every process gets %d attempts', async (options, count) => {
  const { pass, start } = host();
  pass(hour - 30_000);
  const { starts } = await start({ ...options, catchUp: 0, work: hang });
  for (let restart = 0; restart < 4; restart++)
    starts.push(...(await start({ ...options, work: hang })).starts);
  expect(starts).toEqual(['3600#1 at 3600', '3600#2 at 3632', '3600#3 at 3695'].slice(0, count));
});

test('warnings count the extra attempt that catchUp allows', async () => {
  const { start } = host();
  await start({ work: hang });
  const { warnings } = await start({ work: fail });
  expect(warnings().map(({ message }) => message)).toEqual([
    expect.stringMatching(/^Job .* attempt 1 of 2: .* It will be retried/),
    expect.stringMatching(/^Job .* attempt 2 of 2: .* No retries are left\./),
  ]);
});

test('the backoff continues through restarts', async () => {
  const { start } = host();
  const options = { retries: 1, retryDelay: 150_000 };
  await start({ ...options, work: fail });
  expect((await start(options)).starts).toEqual([]);
  expect((await start(options)).starts).toEqual(['0#2 at 151']);
});

test('a log is rotated, so many attempts leave one small file', async () => {
  const { files, start } = host();
  await start({ retries: 29, retryDelay: 10, work: fail });
  expect(files().map((file) => statSync(file).size <= 4_096)).toEqual([true]);
  expect((await start({ retries: 29, retryDelay: 0 })).starts).toEqual(['0#31 at 61']);
});

test.skipIf(isWindows)('only the user can read the files', async () => {
  const { files, path, start } = host();
  await start();
  const [file = ''] = files();
  const modes = [path, dirname(file), file].map((each) => statSync(each).mode & 0o777);
  expect(modes).toEqual([0o700, 0o700, 0o600]);
});

test('format 1 is read, and late lines from paused writers are ignored', async () => {
  const { path, start } = host();
  const directory = join(path, 'df9867ff9d6a162b9bde0872cde2ffec');
  mkdirSync(directory, { recursive: true });
  const run =
    '"peer":"a","fire":1767225600000,"startedAt":1767225600001,"end":null,"lock":"job",' +
    '"intervalMs":3600000,"attempt":3,"retries":1,"next":1767229200000,"interruptions":2';
  const lines = [
    `{"version":1,"sequence":5,"token":20,"savedAt":1767225600002,"run":{${run}}}\n`,
    '{"version":1,"sequence":5,"token":19,"savedAt":1767225600003,"run":null}\n',
    '{"version":1,"sequence":4,"token":21,"savedAt":1767225600004,"run":null}\n',
  ];
  writeFileSync(join(directory, '7'), lines.join(''));
  expect((await start({ catchUp: 0, retries: 1 })).starts).toEqual(['0#4 at 2']);
});

test('the recent runs and the latest error survive restarts', async () => {
  const { pass, recent, start } = host();
  await start();
  pass(hour);
  await start({ retries: 1, work: fail });
  pass(2 * hour);
  await start({ catchUp: 0 });
  pass(hour);
  await start();
  expect(recent()).toMatchObject({
    occurrences: [
      { due: due + 4 * hour, outcome: 'succeeded', attempts: 1 },
      { due: due + 3 * hour, outcome: 'skipped', firstDue: due + 2 * hour, reason: 'unavailable' },
      { due: due + hour, outcome: 'failed', attempts: 2 },
      { due, outcome: 'succeeded', attempts: 1 },
    ],
    latestError: { message: error.message },
  });
});

/** Saves an interrupted attempt that has a retry left, with `recent` as JSON. */
function saveInterrupted(path: string, recent: string): void {
  const directory = join(path, 'df9867ff9d6a162b9bde0872cde2ffec');
  mkdirSync(directory, { recursive: true });
  const run =
    '"peer":"a","fire":1767225600000,"startedAt":1767225600001,"end":null,"lock":"job",' +
    `"intervalMs":3600000,"attempt":1,"retries":1,"next":1767229200000,"recent":${recent}`;
  const line = `{"version":1,"sequence":5,"token":20,"savedAt":1767225600002,"run":{${run}}}\n`;
  writeFileSync(join(directory, '7'), line);
}

test('the first format of the recent runs is read', async () => {
  const { path, recent, start } = host();
  const list =
    'r0,mjumcm80,1,16 r1,mjuk7gg0,3,rs r2,mjui2ao0,1,0 r3,mjufx4w0,b, ' +
    's0,mjudrz40,mjubmtc0 s1,mju9hnk0,mju9hnk0 s2,mju7chs0,mju57c00';
  saveInterrupted(path, `{"list":"${list}","errorAt":1767218401000,"error":"No reply"}`);
  const earlier = [
    { due: due - hour, outcome: 'succeeded', attempts: 1, durationMs: 42 },
    { due: due - 2 * hour, outcome: 'failed', attempts: 3, durationMs: 1_000 },
    { due: due - 3 * hour, outcome: 'completed', attempts: 1, durationMs: 0 },
    { due: due - 4 * hour, outcome: null, attempts: 11, durationMs: null },
    { due: due - 5 * hour, outcome: 'skipped', firstDue: due - 6 * hour, reason: 'overlap' },
    { due: due - 7 * hour, outcome: 'skipped', firstDue: due - 7 * hour, reason: 'unavailable' },
    { due: due - 8 * hour, outcome: 'skipped', firstDue: due - 9 * hour, reason: 'unknown' },
  ];
  expect(recent()?.latestError).toEqual({ message: 'No reply', at: due - 2 * hour + 1_000 });
  await start({ retries: 1 });
  expect(recent()?.occurrences.slice(1)).toEqual(earlier);
});

test.each([
  ['null', 'null'],
  ['of the wrong types', '{"list":[1],"errorAt":"now","error":{}}'],
  ['of an unknown format', '{"list":"x0,1 r9,1,1,1 s9,1,1 r0,-1,1,1 r0,zzzzzzzzzzzz,1,1"}'],
  ['oversized', `{"list":"${'r0,1,1,1 '.repeat(20_000)}","error":"${'e'.repeat(100_000)}"}`],
  ['deeply nested', `${'{"0":'.repeat(50_000)}1${'}'.repeat(50_000)}`],
])('recent runs that are %s are dropped, and the job continues', async (_, json) => {
  const { files, path, recent, start } = host();
  saveInterrupted(path, json);
  const { starts, warnings } = await start({ retries: 1 });
  expect(starts).toEqual([expect.stringMatching(/^0#2 /)]);
  expect(warnings().map(({ type }) => type)).not.toContain('records');
  expect(recent()?.occurrences).toMatchObject([{ due, outcome: 'succeeded', attempts: 2 }]);
  expect(files().map((file) => statSync(file).size <= 4_096)).toEqual([true]);
});

test.each<[string, (text: string) => string]>([
  ['truncated', (text) => text.slice(0, 50)],
  [
    'expected format version 1, received 2',
    (text) => text.replaceAll('"version":1', '"version":2'),
  ],
  ['invalid fields', (text) => text.replaceAll('"next"', '"nxt"')],
])('an unreadable file causes a warning, and is replaced: %s', async (why, damage) => {
  const { files, start } = host();
  await start();
  const [file = ''] = files();
  writeFileSync(file, damage(readFileSync(file, 'utf8')));
  const warning = { type: 'records', message: expect.stringContaining(why) };
  expect((await start({ catchUp: 0 })).warnings()).toMatchObject([warning]);
  expect((await start()).starts).toHaveLength(1);
  expect((await start()).warnings()).toEqual([]);
});

test('after a crash during a rotation, the previous file is used', async () => {
  const { files, start } = host();
  await start();
  writeFileSync(join(dirname(files()[0] ?? ''), '10'), '');
  expect((await start()).starts).toEqual([]);
});

test('a job runs even if its run cannot be saved, and saving resumes later', async () => {
  const { files, path, start } = host();
  writeFileSync(path, '');
  const { starts, warnings } = await start();
  expect(starts).toHaveLength(1);
  expect(warnings().at(-1)?.message).toMatch(/^Cannot save the last run of job "job"/);
  rmSync(path);
  await start();
  expect(files()).toHaveLength(1);
});

test('a failed save is retried, so a brief disk error repeats no run', async () => {
  const { append, start } = host();
  await start({ work: () => void append.mockRejectedValueOnce(new Error('ENOSPC')) });
  expect((await start()).starts).toEqual([]);
});

test('a run that crashed its process is retried only once the disk is writable', async () => {
  const { append, start } = host();
  await start({ work: hang });
  append.mockRejectedValue(new Error('EROFS'));
  expect((await start()).starts).toEqual([]);
  append.mockReset().mockRejectedValueOnce(new Error('EROFS'));
  expect((await start()).starts).toEqual(['0#2 at 131']);
});

test('a run is saved in order although the directory was briefly unreadable', async () => {
  const { pass, runDirectory, start } = host();
  await start({ retries: 2, work: fail });
  pass(hour);
  vi.spyOn(runDirectory, 'list').mockRejectedValueOnce(new Error('EMFILE'));
  expect((await start()).starts).toHaveLength(1);
  expect((await start()).starts).toEqual([]);
});

test('while flushes fail, the last flushed file stays, and files do not pile up', async () => {
  const { files, flush, pass, start } = host();
  await start();
  const flushed = files();
  flush.mockRejectedValue(new Error('EIO'));
  pass(hour);
  await start({ retries: 20, retryDelay: 10, work: fail });
  expect(files()).toEqual([...flushed, expect.any(String)]);
});

test.each([
  [35, 2],
  [36, 1],
])('%d days after a job was removed, a new job leaves %d directories', async (days, count) => {
  const { pass, path, start } = host();
  await start();
  pass(days * 24 * hour);
  await start({}, 'a-different-mesh');
  expect(readdirSync(path)).toHaveLength(count);
});

test('an outdated record on the voters does not repeat a run that the file has', async () => {
  const { pass, start } = host();
  const paused = await start();
  pass(hour);
  expect((await start()).starts).toEqual(['3600#1 at 3661']);
  paused.world.wallAtZero += hour + 60_000;
  await paused.world.advance(20_000);
  expect(paused.starts).toEqual(['0#1 at 1']);
});

const errorWith = (code) => Object.assign(new Error(code), { code });

test.each([
  ['list', 'EMFILE'],
  ['read', 'ETIMEDOUT'],
  ['read', 'EIO'],
  ['read', 'EPERM'],
])('a finished run is not repeated if one %s call fails with %s', async (call, code) => {
  const { runDirectory, start } = host();
  await start();
  runDirectory[call].mockRejectedValueOnce(errorWith(code));
  expect((await start()).starts).toEqual([]);
});

test('a file that stays unreadable delays catch-up, but does not prevent it', async () => {
  const { pass, runDirectory, start } = host();
  await start();
  pass(hour);
  runDirectory.read.mockRejectedValue(errorWith('EIO'));
  expect((await start()).starts).toEqual(['3600#1 at 3676']);
});

test('while the disk is stalled, catch-up waits, but the next due time runs', async () => {
  const { pass, runDirectory, start } = host();
  pass(hour - 50_000);
  runDirectory.list.mockRejectedValue(errorWith('ETIMEDOUT'));
  expect((await start()).starts).toEqual(['3600#1 at 3600']);
});

test.each([
  { when: '1 * * * *' },
  { when: '30 * * * *' },
  { when: '0 * * * *', timezone: 'Asia/Kolkata' },
])('a pending retry keeps its time after a change to %j', async (change) => {
  const { pass, start } = host();
  const options = { retries: 1, retryDelay: 150_000 };
  await start({ ...options, work: fail });
  pass(60_000);
  expect((await start({ ...options, ...change })).starts).toEqual(['0#2 at 151']);
});

test('a job that has become more frequent catches up its first missed run', async () => {
  const { pass, start } = host();
  await start({ when: '0 0 1 * *' });
  expect((await start()).starts).toEqual([]);
  pass(hour);
  expect((await start()).starts).toEqual(['3600#1 at 3721']);
});

test.each([
  [-400, 'succeeded', () => {}],
  [400, 'succeeded', () => {}],
  [-400, 'failed', fail],
])('a boot %d days off does not repeat a run that has %s', async (days, _outcome, work) => {
  const { pass, start } = host();
  pass(500 * 24 * hour);
  await start({ work });
  pass(days * 24 * hour);
  expect((await start()).starts).toHaveLength(1);
  pass(-days * 24 * hour);
  expect((await start()).starts).toEqual([]);
  pass(hour);
  expect((await start()).starts).toHaveLength(1);
});

test('the extra attempt follows the remaining retries, and happens only once', async () => {
  const { start } = host();
  await start({ retries: 2, work: hang });
  const options = { retries: 2, work: fail };
  expect((await start(options)).starts).toEqual(['0#2 at 62', '0#3 at 66', '0#4 at 82']);
  expect((await start({ ...options, retryDelay: 0 })).starts).toEqual([]);
});

test('an outcome is saved right away if the disk has recovered during the work', async () => {
  const { pass, runDirectory, start } = host();
  pass(hour - 30_000);
  runDirectory.list.mockRejectedValue(errorWith('ETIMEDOUT'));
  const work = (_run, peer) => {
    runDirectory.list.mockReset();
    void peer.close({ drain: 5_000 });
  };
  expect((await start({ work })).starts).toHaveLength(1);
  expect((await start()).starts).toEqual([]);
});

test.each(['list', 'append'])('a slow %s call does not use up maxHold', async (call) => {
  const done = async () => [];
  const runDirectory = { list: done, createDirectory: done, append: done, flush: done };
  const mesh = await onePeer({}, { runDirectory });
  const { starts, warnings } = scheduleOn(mesh, 60_000, { maxHold: 4_000 });
  await mesh.world.advance(1_000);
  runDirectory[call] = hang;
  await mesh.world.advance(70_000);
  expect(starts).toEqual(['60#1 at 61']);
  expect(new Set(warnings().map(({ type }) => type))).toEqual(new Set(['records']));
});
