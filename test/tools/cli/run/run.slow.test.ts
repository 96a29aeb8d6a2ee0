/** `lockmesh run` parses its arguments, joins a mesh, and runs a command under a lock. */

import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { joinMesh } from '../../../../src/tools/cli/run/join-mesh.ts';
import { takeLock } from '../../../../src/tools/cli/run/take-lock.ts';
import { Running, run } from '../../../support/command.ts';
import { eventually } from '../../../support/eventually.ts';
import { freePorts } from '../../../support/free-ports.ts';
import { Service, secret, startMesh, startPeer } from '../../../support/real-peers.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { snippetsOf } from '../../../tidy/snippets.ts';
import { startJob } from './run-jobs.ts';

const inFolder = () => ({ LOCKMESH_DISCOVER: temporaryFolder() });

test('the example commands in the manual work', async () => {
  const snippets = snippetsOf('operating.md', readFileSync('docs/operating.md', 'utf8'));
  const snippet = snippets.find(({ code }) => code.startsWith('npx lockmesh run'));
  const npx = `npx() { shift; "$NODE" dist/package/cli.cjs "$@"; }`;
  const env = { HOME: temporaryFolder(), NODE: process.execPath };
  expect(await new Running('sh', ['-ec', `${npx}\n${snippet?.code}`], env).ended).toEqual({
    code: 0,
    stdout: expect.stringMatching(/^token \d+\nno other backup runs\n$/),
    stderr: '',
  });
});

test('the command runs if a script loads the CLI and the package is then deleted', async () => {
  const folder = temporaryFolder();
  cpSync('dist/package', join(folder, 'package'), { recursive: true });
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  const script = `require('./package/cli.cjs');
    require('node:diagnostics_channel').subscribe('child_process', () => {
      require('node:fs').rmSync(__dirname + '/package', { recursive: true });
    });`;
  writeFileSync(join(folder, 'manager.cjs'), script);
  const args = [join(folder, 'manager.cjs'), 'run', 'job', '--', 'echo', 'ran'];
  const { ended } = new Running(process.execPath, args, inFolder());
  expect(await ended).toEqual({ code: 0, stdout: 'ran\n', stderr: '' });
});

test('concurrent calls in an empty directory take turns, with increasing tokens', async () => {
  const env = { ...inFolder(), OUT: join(temporaryFolder(), 'out') };
  const line = 'echo $LOCK_TOKEN >> $OUT; sleep 0.1; echo $LOCK_TOKEN >> $OUT';
  const results = await Promise.all([1, 2, 3, 4, 5].map(() => startJob(line, env).ended));
  expect(results).toEqual(Array(5).fill({ code: 0, stdout: '', stderr: '' }));
  const tokens = readFileSync(env.OUT, 'utf8').trim().split('\n').map(Number);
  const rising = [...new Set(tokens)].sort((one, other) => one - other);
  expect(rising).toHaveLength(5);
  expect(tokens).toEqual(rising.flatMap((token) => [token, token]));
});

test('only one of several concurrent calls with --if-available runs', async () => {
  const env = inFolder();
  const jobs = [1, 2, 3].map(() => startJob('read line', env, ['--if-available']));
  const codes = () => jobs.map(({ child }) => child.exitCode).sort();
  await eventually(() => expect(codes()).toEqual([75, 75, null]));
  jobs.find(({ child }) => child.exitCode === null)?.type('\n');
  await eventually(() => expect(codes()).toEqual([0, 75, 75]));
});

test('arguments, standard streams and the exit code pass through unchanged', async () => {
  const words = ['--help', '--json', '--', '$HOME; *', ''];
  const line = 'printf "[%s]" "$@" >&2; cat; head -c 3000000 /dev/zero; exit 7';
  const args = ['dist/package/cli.cjs', 'run', 'job', '--', 'sh', '-c', line, 'sh', ...words];
  const job = new Running(process.execPath, args, inFolder());
  job.child.stdin.end('input');
  const { code, stdout, stderr } = await job.ended;
  expect([code, stderr]).toEqual([7, '[--help][--json][--][$HOME; *][]']);
  expect([stdout.slice(0, 5), stdout.length]).toEqual(['input', 3_000_005]);
});

test('the exit code of a command that starts its own session passes through', async () => {
  expect((await startJob('exec setsid sh -c "exit 5"', inFolder()).ended).code).toBe(5);
});

test.each([
  ['token-floor', /^Cannot keep the latest fencing token .*\n$/],
  ['in-use', /^(Cannot (list the|read which) locks .*\n){2}$/],
  // This warning comes from close(), just before the process exits.
  ['runs/notes', /^Cannot read or save the shutdown note .*\n$/],
])('if %s is unusable, it prints a warning and still runs the command', async (name, warning) => {
  const env = inFolder();
  const path = join(env.LOCKMESH_DISCOVER, name);
  // A file in the place of the subdirectory stops even root.
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, '');
  const result = await startJob('echo ran', env).ended;
  expect(result).toEqual({ code: 0, stdout: 'ran\n', stderr: expect.stringMatching(warning) });
});

test('a command that cannot start exits with 126 or 127, and frees the lock', async () => {
  const env = inFolder();
  const peer = await startPeer({ discover: env.LOCKMESH_DISCOVER, lease: 10_000 });
  const text = join(temporaryFolder(), 'text');
  writeFileSync(text, '');
  const files = ['echo hello', text, join(text, 'below')];
  const results = await Promise.all(files.map((file) => run(['run', 'job', '--', file], env)));
  expect(results.map(({ code }) => code)).toEqual([127, 126, 126]);
  expect(results[0]?.stderr).toMatch(/^Cannot start echo hello: ENOENT.*sh -c/);
  expect(await peer.tryAcquire('job')).not.toBeNull();
});

test('a missing command exits with 127, even if PATH has an unreadable directory', async () => {
  const directory = temporaryFolder();
  mkdirSync(join(directory, 'unreadable'), { mode: 0 });
  mkdirSync(join(directory, 'a-directory'));
  writeFileSync(join(directory, 'not-executable'), '');
  const PATH = [join(directory, 'unreadable'), directory, process.env.PATH].join(':');
  // These capabilities would let root search the directory.
  const prefix =
    process.getuid?.() === 0 ? 'setpriv --bounding-set -dac_override,-dac_read_search' : '';
  const exitCodeOf = async (command: string) => {
    const line = `exec ${prefix} "$NODE" dist/package/cli.cjs run job -- ${command}`;
    const env = { ...inFolder(), PATH, NODE: process.execPath };
    return (await new Running('sh', ['-c', line], env).ended).code;
  };
  const commands = ['missing', 'a-directory', 'not-executable', 'true'];
  expect(await Promise.all(commands.map(exitCodeOf))).toEqual([127, 127, 126, 0]);
});

test('while a reader holds the lock, only a call with --shared runs', async () => {
  const env = inFolder();
  const peer = await startPeer({ discover: env.LOCKMESH_DISCOVER, lease: 10_000 });
  await peer.acquire('job', { mode: 'shared' });
  expect(await startJob('echo ran', env, ['--shared']).ended).toMatchObject({ stdout: 'ran\n' });
  expect(await startJob('echo ran', env, ['--timeout', '5s']).ended).toEqual({
    code: 75,
    stdout: '',
    stderr:
      'The command did not run because the lock job is already held. See: npx lockmesh locks job\n',
  });
});

test('a nested call can take a different lock, but not the same lock', async () => {
  const env = { ...inFolder(), NODE: process.execPath, CLI: resolve('dist/package/cli.cjs') };
  const line = '"$NODE" "$CLI" run other -- "$NODE" "$CLI" run job -- echo ran';
  expect(await startJob(line, env).ended).toEqual({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('enclosing "lockmesh run" already holds the lock job'),
  });
});

test('a nested call detects the same lock through a symlink to a new directory', async () => {
  const [parent, link] = [temporaryFolder(), join(temporaryFolder(), 'link')];
  symlinkSync(parent, link);
  const call = (path: string) => ['run', 'job', '--discover', `${path}/new`, '--timeout=20s', '--'];
  const inner = [process.execPath, 'dist/package/cli.cjs', ...call(parent), 'echo', 'ran'];
  expect(await run([...call(link), ...inner])).toEqual({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('enclosing "lockmesh run" already holds the lock job'),
  });
});

test('a nested call detects the same lock if only one path uses ~/', async () => {
  const home = temporaryFolder();
  const call = (path: string) => ['run', 'job', '--discover', `${path}/new`, '--timeout=20s', '--'];
  const inner = [process.execPath, 'dist/package/cli.cjs', ...call(home), 'echo', 'ran'];
  const { stderr } = await run([...call('~'), ...inner], { HOME: home });
  expect(stderr).toContain('enclosing "lockmesh run" already holds the lock job');
});

test('in the environment of a fixed voter, it joins as a member and uses no files', async () => {
  const { a, urls, env } = await startMesh({ members: true, lease: 5_000, mesh: 'billing' });
  const file = join(temporaryFolder(), 'of-a');
  const job = startJob('echo "ran as $LOCKMESH_ID"; read line', {
    ...env,
    LOCKMESH_VOTERS: `a=${urls.a},b=${urls.b},c=${urls.c}`,
    LOCKMESH_MESH: 'billing',
    LOCKMESH_ID: 'a',
    LOCKMESH_LISTEN_PORT: new URL(urls.a).port,
    LOCKMESH_STATE_FILE: file,
    LOCKMESH_TRACE: file,
  });
  await job.until('ran as a');
  // The votes of b and c can grant the lock before a is linked.
  await eventually(() => expect(a.status().members).not.toEqual([]));
  expect(a.status()).toMatchObject({ members: [expect.stringMatching(/^run-/)], epoch: 0 });
  expect(await a.tryAcquire('job')).toBeNull();
  job.type('\n');
  expect(await job.ended).toMatchObject({ code: 0, stderr: '' });
  expect(existsSync(file)).toBe(false);
});

test('it gives up if the voters accept no members, and names the option to set', async () => {
  const { urls, env } = await startMesh();
  const job = startJob('echo ran', env, ['--voters', `a=${urls.a},b=${urls.b},c=${urls.c}`]);
  const stderr = expect.stringMatching(/^The command did not run.*members: true.*\n$/);
  expect(await job.ended).toEqual({ code: 69, stdout: '', stderr });
});

test('it names --mesh if fixed voters have a different mesh name', async () => {
  const { urls, env } = await startMesh({ members: true });
  const voters = `a=${urls.a},b=${urls.b},c=${urls.c}`;
  const job = startJob('echo ran', env, ['--voters', voters, '--mesh', 'shop']);
  const stderr = expect.stringMatching(/and shop on .*Set --mesh to .*run --help\n$/);
  expect(await job.ended).toEqual({ code: 69, stdout: '', stderr });
});

test('without --timeout, it waits two minutes for a mesh, and longer for a holder', async () => {
  const discover = temporaryFolder();
  const member = await startPeer({ discover, lease: 10_000 });
  const lock = await member.acquire('job');
  const service = new Service();
  await service.addPort();
  const stranger = await service.start();
  await eventually(() =>
    expect(stranger.status().discovery?.waiting?.code).toBe('refusing-addresses'),
  );
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.useFakeTimers(); // peers keep the real timers
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  const wanted = { name: 'job', signal: new AbortController().signal };
  const [waiting, lonely] = [takeLock(member, wanted), takeLock(stranger, wanted)];
  vi.advanceTimersByTime(120_000);
  const why = /1 of 2 addresses refused/;
  await expect(lonely).rejects.toThrow(why);
  expect(stderr.mock.calls).toEqual([[expect.stringMatching(why)]]);
  await lock.release();
  expect((await waiting).held).toBe(true);
});

test.each([
  [1, ['--secret', 'another secret of some length'], /staging.*compare the secret/s],
  [2, ['--mesh', 'shop'], /is in mesh lockmesh.*Set --mesh and --discover .*run --help/],
])('%i calls with %j exit, because they would block a bootstrap', async (count, flags, why) => {
  const env = inFolder();
  await (await startPeer({ discover: env.LOCKMESH_DISCOVER })).ready();
  const jobs = Array.from({ length: count }, () => startJob('echo ran', env, flags));
  await eventually(() => expect(jobs.map(({ child }) => child.exitCode)).not.toContain(null));
  for (const { ended } of jobs) {
    expect(await ended).toEqual({ code: 69, stdout: '', stderr: expect.stringMatching(why) });
  }
});

test('a call that one instance accepts waits until a misconfigured peer exits', async () => {
  const env = inFolder();
  const wrong = await startPeer({ discover: env.LOCKMESH_DISCOVER, mesh: 'shop' });
  await startPeer({ discover: env.LOCKMESH_DISCOVER });
  const job = startJob('echo ran', env);
  await once(job.child.stderr, 'data');
  await wrong.close();
  const stderr = expect.stringMatching(/^Waiting for the mesh/);
  expect(await job.ended).toEqual({ code: 0, stdout: 'ran\n', stderr });
});

test('its peer does not blame its port if it is not listed', async () => {
  const own = { listen: { host: '127.0.0.1', port: 0 }, logger: false } as const;
  const peer = await joinMesh({ discover: () => [], discoveryDelay: 0, ...own });
  onTestFinished(() => peer.close());
  await eventually(() =>
    expect(peer.status().discovery?.waiting?.message).toMatch('can only join'),
  );
});

test('its peer becomes a voter only at a listed address', async () => {
  const service = new Service();
  const [first] = await service.startSettled(1);
  async function joinAt(port: number) {
    const own = { listen: { host: '127.0.0.1', port }, lease: 4_000, logger: false } as const;
    const peer = await joinMesh({ discover: service.discover, secret, ...own });
    onTestFinished(() => peer.close());
    await peer.ready();
    return peer;
  }
  // The unlisted peer is the oldest member, so it would otherwise become a voter first.
  const unlisted = await joinAt((await freePorts(1))[0] ?? 0);
  const listed = [await joinAt(await service.addPort()), await joinAt(await service.addPort())];
  const voters = () => unlisted.status().voters.map(({ id }) => id);
  await eventually(() => expect(voters()).toEqual([first, ...listed].map((it) => it?.id).sort()));
  expect((await unlisted.acquire('job')).held).toBe(true);
});

test.each([
  ['job echo --help', 'Missing -- before the command'],
  ['-- echo', 'Missing lock name'],
  ['job echo -- ran', 'Only one lock name'],
  ['job --', 'Missing command'],
  ['job --timeout soon -- echo', 'Expected a duration'],
  ['job --timeout 1s --if-available -- echo', 'cannot be used with'],
  ['job --voters a=ws://127.0.0.1:1 --discover /locks -- echo', 'cannot be used with'],
  ['job -- echo', 'No mesh specified'],
  ['job --voters alone -- echo', 'No mesh specified'],
  ['job --discover locks -- echo', 'Check --discover'],
])('run %s is invalid', async (line, why) => {
  const result = await run(['run', ...line.split(' ')]);
  expect(result).toEqual({ code: 2, stdout: '', stderr: expect.stringContaining(why) });
});

test.each([
  ['run job --timeout 600 -- echo', /^--timeout 600 means 600 ms. Use 600s .*\nNo mesh specified/],
  ['run job --lease 300 --timeout 5ms -- echo', /^--lease 300 means 300 ms.*\nNo mesh specified/],
  ['trace --skew 2', /^--skew 2 means 2 ms/],
  ['status --timeout 5', /^--timeout 5 means 5 ms.*\nNo mesh specified/],
  ['run job --timeout 1000 -- echo --timeout 5', /^No mesh specified/],
])('only a small duration without a unit causes a warning: %s', async (line, stderr) => {
  expect((await run(line.split(' '))).stderr).toMatch(stderr);
});
