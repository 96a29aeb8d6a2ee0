/** What `jobs` prints into a pipe, and how `locks` explains the locks of jobs. */

import { expect, test } from 'vitest';
import type { Lock, Peer } from '../../../src/peer/index.ts';
import { run } from '../../support/command.ts';
import { startMesh } from '../../support/real-peers.ts';
import { errorOf, untilAborted } from '../../support/waiting.ts';

const everyMinute = { per: 60_000 } as const;

/** Resolves when the work has started. The work runs until its lock's signal aborts. */
function startWork(start: (work: (lock: Lock) => unknown) => Promise<unknown>): Promise<void> {
  return new Promise((onStart) => {
    void errorOf(
      start(({ signal }) => {
        onStart();
        return untilAborted(signal);
      }),
    );
  });
}

function fireAll(peer: Peer, names: readonly string[]): Promise<unknown> {
  return Promise.all(names.map((name) => peer.singleton(name, () => {}, everyMinute)()));
}

test('jobs reports when and where each job last ran, and its outcome', async () => {
  const { a, b, c, env } = await startMesh({ allowSteal: true });
  expect(await run(['jobs'], env)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(
      /^No job runs have been recorded\.\nJobs that use singleton or runCoordinator are not listed/,
    ),
  });
  const odd = '\x1b[2J\n\u202e ';
  const shown = '\\x1b[2J\\x0a\\u202e\\x20';
  await errorOf(b.singleton(odd, () => Promise.reject(new Error('private')), everyMinute)(odd));
  const [cron, key] = [c.runCoordinator(), 'backup:2020-02-03T12:00:00.000Z'];
  await cron.shouldRun(key, 1_000);
  cron.onComplete(key);
  await startWork((work) => b.singleton('import', work, everyMinute)());
  await startWork((work) => b.runOnce('refresh', work, { keep: 60_000 }));
  await c.runOnce('token', () => 'private', { keep: 60_000 });
  await startWork((work) => c.singleton('cut', work, everyMinute)('7'));
  await a.acquire('cut@7', { steal: true }).then((lock) => lock.release());

  const ask = (...args: string[]) => run(args, { ...env, TZ: 'UTC' });
  const [list, json, failed, task, unknown, locks, lock] = await Promise.all([
    ask('jobs'),
    ask('jobs', '--json'),
    ask('jobs', shown),
    ask('jobs', 'backup'),
    ask('jobs', 'token'),
    ask('locks'),
    ask('locks', 'lockmesh:running:import'),
  ]);
  expect(list.stdout).toMatch(/^4 jobs: 1 failed and 1 with no result\.\n/);
  expect(list.stdout).toContain(`\n${shown}  ${shown}  `);
  expect(list.stdout).toMatch(/^cut +7 .* ago +c +- +no result$/m);
  expect(list.stdout).toMatch(/^cron:backup +Feb 03 2020 12:00:00 .* ago +c +\d+ ms +completed$/m);
  expect(list.stdout).toMatch(/^import +.*\d\d:\d\d:00 .* ago +b .* running$/m);
  expect(list.stdout).toContain(
    '"No result" means that the process crashed or shut down, or the run lost its lock.',
  );
  expect(JSON.parse(json.stdout).jobs[0]).toMatchObject({ name: odd, outcome: 'failed' });
  expect(failed.stdout).toMatch(/ on b\.\nThe run failed after /);
  expect(task.stdout).toMatch(/^cron:backup last started /);
  expect(unknown.stdout).toMatch(/^No runs have been recorded for job token/);
  expect([list.code, failed.code, task.code, unknown.code]).toEqual([0, 1, 0, 1]);
  expect(locks.stdout).toMatch(/^lockmesh:running:import +b \(running a job, no overlap\)/m);
  expect(locks.stdout).toMatch(/^lockmesh:once:refresh +b \(runOnce\)/m);
  expect(lock.stdout).toContain('A job with overlap: false holds this lock while it runs');
  for (const { stdout } of [list, json, failed, unknown, locks]) {
    expect(stdout).toMatch(/^[ -~\n]+$/);
    expect(stdout).not.toContain('private');
  }
});

test('jobs lists 20 of 5,000 jobs, or all with --all', async () => {
  const { b, env } = await startMesh();
  await fireAll(
    b,
    Array.from({ length: 5_000 }, (_, at) => `tenant:${at}`),
  );
  const ask = async (...args: string[]) => (await run([...args, '--timeout=40s'], env)).stdout;
  const stdout = await ask('jobs');
  expect(stdout.match(/^tenant:/gm)).toHaveLength(20);
  expect(stdout).toContain('4,980 more jobs are not shown. Use --all or --search TEXT.');
  expect(stdout).not.toContain('did not respond');
  expect((await ask('jobs', '--all')).match(/^tenant:.* succeeded$/gm)).toHaveLength(5_000);
  expect(await ask('jobs', '--search', ':499')).toMatch(/^11 jobs\./);
});
