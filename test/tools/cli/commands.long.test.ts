/** The basic CLI commands, against a real mesh. */

import { expect, test } from 'vitest';
import { packageVersion } from '../../../src/tools/observer/own-report.ts';
import { run } from '../../support/command.ts';
import { eventually } from '../../support/eventually.ts';
import { startMesh, startPeer, untilSettled } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { waitFor } from '../../support/waiting.ts';

test('status reports whether locks are being granted as voters stop', async () => {
  const { b, c, env } = await startMesh();
  expect(await run(['status'], env)).toEqual({
    code: 0,
    stdout: expect.stringMatching(
      /^Locks are being granted\. 3 of 3 voters are available, and 2 are required\./,
    ),
    stderr: '',
  });
  await c.close();
  const degraded = await run(['status'], env);
  expect(degraded.stdout).toMatch(
    /^Locks are being granted, but the mesh cannot tolerate a voter failure\./,
  );
  expect(degraded.stdout).toMatch(/^c +unreachable/m);
  expect(degraded.code).toBe(0);
  await b.close();
  const down = await run(['status', '--json'], env);
  expect(JSON.parse(down.stdout)).toMatchObject({ from: 'a', grants: 'none', spare: 0 });
  expect(down.code).toBe(1);
});

test('in single-host mode, status lists each peer once, and only problem addresses', async () => {
  const discover = temporaryFolder();
  const [voter, member] = [await startPeer({ discover }), await startPeer({ discover })];
  await untilSettled([voter, member]);
  const { code, stdout } = await run(['status', '--discover', discover]);
  expect(stdout.split('\n').filter((line) => /^(PEER|\S+-\w+) /.test(line))).toEqual([
    expect.stringMatching(/^PEER +STATE +FOR +HELD +WAITING +PID$/),
    expect.stringMatching(`^${voter.id} +voting .* ${process.pid}$`),
    expect.stringMatching(`^${member.id} +member .* ${process.pid}$`),
  ]);
  expect(stdout).not.toMatch(/\.sock|ADDRESS/);
  expect(code).toBe(0);

  const other = await startPeer({ discover, mesh: 'shop' });
  await eventually(async () => {
    const { stdout } = await run(['status', '--discover', discover]);
    expect(stdout.match(/^\w+\.sock .*/gm)).toEqual([expect.stringContaining(other.id)]);
  });
});

test('locks names the holder and the waiter, and steal passes the lock to the waiter', async () => {
  const { b, c, env } = await startMesh({ allowSteal: true });
  await b.acquire('calm');
  const lock = await b.acquire('stuck');
  waitFor(c, 'stuck');
  expect((await run(['locks'], env)).stdout).toMatch(/^stuck +b .* 1, up to .*\ncalm +b /m);
  const { stdout } = await run(['locks', 'stuck'], env);
  expect(stdout).toMatch(/^b has held stuck for .*, since \d\d:\d\d:\d\d\. 1 call is waiting\./);
  expect(stdout).toContain(`${lock.token}`);
  expect(stdout).toMatch(/npx lockmesh steal stuck\n$/);

  const stolen = await run(['steal', 'stuck', '--yes', '--json'], env);
  expect(JSON.parse(stolen.stdout)).toMatchObject({ name: 'stuck', from: ['b'], next: 'c' });
  expect(stolen.code).toBe(0);
  expect(lock.held).toBe(false);
  await eventually(() => expect(c.status().held).toBe(1));
});

test('keygen prints only a new secret to stdout, and peers accept that secret', async () => {
  const [one, other] = await Promise.all([run(['keygen']), run(['keygen', '--json'])]);
  expect(one.stdout).toMatch(/^[0-9a-f]{64}\n$/);
  expect(one.stderr).toBe(''); // `keygen > file 2>&1` must leave no prose in the file
  expect(one.stdout).not.toContain(JSON.parse(other.stdout).secret);
  const { a } = await startMesh({ secret: one.stdout.trim() });
  expect(a.status().state).toBe('ready');
});

test('--version prints the version of the package', async () => {
  expect(await run(['--version'])).toEqual({ code: 0, stdout: `${packageVersion}\n`, stderr: '' });
});

test.each([
  ['--secret hunter2 status', '--secret'],
  ['--secret=hunter2 status', '--secret'],
  ['--shared run job -- true', '--shared'],
])('%s is rejected, and the error shows the right order but no value', async (line, flag) => {
  const fix = 'Put the command before its flags: npx lockmesh COMMAND FLAGS';
  const stderr = `Unknown option '${flag}'. ${fix}\n`;
  expect(await run(line.split(' '))).toEqual({ code: 2, stdout: '', stderr });
});

test.each(['-v', '--verison', '--json'])(
  '%s without a command points to the help',
  async (flag) => {
    const { code, stderr } = await run([flag]);
    expect(code).toBe(2);
    expect(stderr).toMatch(/^Unknown option .* See: npx lockmesh --help\n$/);
  },
);
