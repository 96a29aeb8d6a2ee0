/** `lockmesh run` forwards signals, and its command exits before the next holder starts. */

import { constants } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { Running, startOnTerminal } from '../../../support/command.ts';
import { eventually } from '../../../support/eventually.ts';
import { startMesh, startPeer } from '../../../support/real-peers.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { guardOf, isRunning, pidsOf, startJob, stubborn, untilEnded } from './run-jobs.ts';

/** A service that is the only voter. */
async function startService(lease = 10_000) {
  const discover = temporaryFolder();
  const peer = await startPeer({ discover, lease, allowSteal: true });
  await peer.ready();
  return { peer, env: { LOCKMESH_DISCOVER: discover } };
}

test('the lock stays held while the command cleans up after SIGTERM', async () => {
  const { peer, env } = await startService();
  const job = startJob(`trap 'echo term; read line; exit 9' TERM; echo runs; read line`, env);
  await job.until('runs');
  job.child.kill('SIGTERM');
  await job.until('term');
  expect(await peer.tryAcquire('job')).toBeNull();
  job.type('\n');
  expect(await job.ended).toEqual({ code: 9, stdout: 'runs\nterm\n', stderr: '' });
  expect(await peer.tryAcquire('job')).not.toBeNull();
});

test('the lock stays held while a child outlives the command, and signals reach it', async () => {
  const { peer, env } = await startService();
  const job = startJob('sleep 60 & exit 4', env);
  await job.until('Waiting for its child processes to exit before releasing the lock');
  expect(await peer.tryAcquire('job')).toBeNull();
  job.child.kill('SIGTERM');
  expect((await job.ended).code).toBe(4);
});

test('writing a message to a full stderr does not lose the lock', async () => {
  const { env } = await startService(4_000);
  const child = `trap 'echo ends early' TERM; sleep 6 && echo ends`;
  const line = `head -c 3000000 /dev/zero >&2 & (${child}) 2>&- &`;
  // Node gives its children sockets, which keep room for a short message. A shell creates a real
  // pipe.
  const script = '{ "$@" 2>&1 >&3 | cat >&2; } 3>&1';
  const call = [process.execPath, 'dist/package/cli.cjs', 'run', 'job', '--', 'sh', '-c', line];
  const job = new Running('sh', ['-c', script, 'sh', ...call], env);
  job.child.stderr.pause();
  await job.until('ends');
  job.child.stderr.resume();
  const { stdout, stderr } = await job.ended;
  expect(stdout).toBe('ends\n');
  expect(stderr.replaceAll('\0', '')).toMatch(
    /Waiting for its child processes to exit before releasing the lock\.\n$/,
  );
});

test('lockmesh run leaves its shared pipes in blocking mode before it starts a guard', async () => {
  const probe = `import { readFileSync as read, writeSync } from 'node:fs';
    process.on('exit', () => [1, 2].map((fd) => writeSync(1, read('/proc/self/fdinfo/' + fd))));`;
  const call = ['--import', `data:text/javascript,${probe}`, 'dist/package/cli.cjs', 'run', '-h'];
  const { stdout } = await new Running(process.execPath, call, {}).ended;
  const flags = [...stdout.matchAll(/^flags:\s+(\d+)/gm)].map(([, octal]) => Number(`0o${octal}`));
  expect(flags.map((each) => each & constants.O_NONBLOCK)).toEqual([0, 0]);
});

test('a signal aborts the wait for the lock, and the command does not run', async () => {
  const { peer, env } = await startService();
  await peer.acquire('job');
  const job = startJob('echo ran', env);
  const waiters = async () => (await peer.query({ scope: 'mesh' })).pending;
  await eventually(async () => expect(await waiters()).toHaveLength(1));
  job.child.kill('SIGTERM');
  expect(await job.ended).toEqual({ code: 143, stdout: '', stderr: '' });
  expect(await waiters()).toEqual([]);
});

test('on a terminal, the command reads keys, gets Ctrl-C once, and survives Ctrl-Z', async () => {
  const { env } = await startService();
  const program = `process.on('SIGINT', () => console.log('interrupt'));
    process.stdin.on('data', (text) => console.log('got', String(text)));
    console.log('terminal', process.stdin.isTTY, process.stdout.isTTY)`;
  const job = startOnTerminal('run job -- "$NODE" -e "$CODE"', { ...env, CODE: program });
  await job.until('terminal');
  for (const [keys, answer] of [
    ['\x03', 'interrupt'],
    ['\x1a', 'cannot be suspended'],
    ['keys\r', 'got keys'],
  ] as const) {
    job.type(keys);
    await job.until(answer);
  }
  job.type('\x04');
  const { code, stdout } = await job.ended;
  expect(stdout).toMatch(/terminal \S*true\S* \S*true/);
  expect([code, stdout.match(/interrupt/g)]).toEqual([0, ['interrupt']]);
});

test.each(['SIGINT', 'SIGTERM'] as const)(
  'an immediate duplicate of %s is dropped, and a later one is forwarded',
  async (signal) => {
    const { env } = await startService();
    const CODE = `for (const name of ['${signal}', 'SIGUSR2']) {
        process.on(name, () => console.log(name));
      }
      process.stdin.resume();
      console.log('runs')`;
    const job = startJob('exec "$NODE" -e "$CODE"', { ...env, CODE, NODE: process.execPath });
    await job.until('runs');
    for (const [name, pauseMs] of [
      [signal, 20],
      [signal, 1_000],
      ['SIGUSR2', 0],
    ] as const) {
      job.child.kill(name);
      await sleep(pauseMs);
    }
    await job.until('SIGUSR2');
    job.child.kill(signal);
    await job.until(`SIGUSR2\n${signal}\n`);
    expect(job.stdout).toBe(`runs\n${signal}\nSIGUSR2\n${signal}\n`);
  },
);

test('if SIGINT kills the command, it also kills lockmesh run, so a script stops', async () => {
  const { peer, env } = await startService();
  const job = startJob('echo runs; exec sleep 60', env);
  await job.until('runs');
  job.child.kill('SIGINT');
  await job.ended;
  expect(job.child.signalCode).toBe('SIGINT');
  expect(await peer.tryAcquire('job')).not.toBeNull();
});

test.each([
  ['sleep 60 & echo runs; wait', 'runs'],
  ['sleep 60 &', 'Waiting for its child processes'],
])('a second Ctrl-C stops the background command of "%s"', async (script, output) => {
  const { peer, env } = await startService();
  const job = startJob(script, env);
  await job.until(output);
  job.child.kill('SIGINT');
  await job.until('Press Ctrl-C again to stop them');
  job.child.kill('SIGINT');
  await job.ended;
  expect(await peer.tryAcquire('job')).not.toBeNull();
});

test('the first Ctrl-C lets a child that has outlived its script clean up', async () => {
  const { env } = await startService();
  const worker = `process.on('SIGINT', () => process.exit(console.log('cleans up')));
    setTimeout(() => {}, 60_000);
    console.log('runs');`;
  const job = startJob(`"${process.execPath}" -e "${worker}" &`, env);
  await job.until('runs');
  await job.until('Waiting for its child processes');
  job.child.kill('SIGINT');
  await job.until('cleans up');
  expect((await job.ended).code).toBe(0);
});

test('a timer in a preloaded module does not keep lockmesh run alive', async () => {
  const { env } = await startService();
  const timer = encodeURIComponent('setInterval(() => {}, 1_000)');
  const job = startJob('exit 7', {
    ...env,
    NODE_OPTIONS: `--import=data:text/javascript,${timer}`,
  });
  expect((await job.ended).code).toBe(7);
});

test('a steal kills the command and its children before the next grant', async () => {
  const { peer, env } = await startService();
  const job = startJob(stubborn, env);
  const pids = await pidsOf(job);
  expect(pids.filter(isRunning)).toHaveLength(3);
  await peer.acquire('job', { steal: true });
  expect(pids.filter(isRunning)).toEqual([]);
  expect(await job.ended).toMatchObject({
    code: 76,
    stderr: expect.stringMatching(/^The command was terminated.*stol/),
  });
});

describe.each([
  ['session', 'setsid'],
  ['process group', `perl -e 'setpgrp or die; exec @ARGV'`],
])('a command with its own %s', (_, wrapper) => {
  /** One child remains in the guard's process group. */
  async function startMoved(lease?: number) {
    const { peer, env } = await startService(lease);
    const line = `sleep 60 & echo $!; exec ${wrapper} sh -c "$JOB"`;
    const job = startJob(line, { ...env, JOB: stubborn });
    const pids = [...(await pidsOf(job)), Number.parseInt(job.stdout, 10)];
    expect(pids.filter(isRunning)).toHaveLength(4);
    return { peer, job, pids };
  }

  test('is killed before its stolen lock is granted', async () => {
    const { peer, job, pids } = await startMoved();
    await peer.acquire('job', { steal: true });
    expect(pids.filter(isRunning)).toEqual([]);
    expect((await job.ended).code).toBe(76);
  });

  test.each(['SIGKILL', 'SIGSTOP'] as const)(
    'is killed before the next grant if run gets %s',
    async (signal) => {
      const { peer, job, pids } = await startMoved(4_000);
      job.child.kill(signal);
      await peer.acquire('job');
      expect(pids.filter(isRunning)).toEqual([]);
    },
  );
});

test('a command that kills its group, and so the guard, leaves no child behind', async () => {
  const { env } = await startService();
  const job = startJob(
    `timeout 60 sh -c 'echo "pids $$."; exec sleep 60' & read line; kill -9 0`,
    env,
  );
  const pids = await pidsOf(job);
  job.type('\n');
  await untilEnded(pids);
  expect((await job.ended).code).toBe(76);
});

test('a steal before the guard reports the start waits until the guard has exited', async () => {
  const { peer, env } = await startService();
  const lock = await peer.acquire('job');
  const job = startJob(stubborn, env);
  const mesh = () => peer.query({ name: 'job', scope: 'mesh' });
  await eventually(async () => expect((await mesh()).pending).toHaveLength(1));
  const guard = guardOf(job);
  process.kill(guard, 'SIGSTOP');
  await lock.release();
  await eventually(async () => expect((await mesh()).held).toHaveLength(1));
  const isGuardRunning = peer.acquire('job', { steal: true }).then(() => isRunning(guard));
  await sleep(500);
  process.kill(guard, 'SIGCONT');
  expect(await isGuardRunning).toBe(false);
  expect((await job.ended).code).toBe(76);
});

test('the command does not outlive a killed lockmesh run that was the only voter', async () => {
  const discover = temporaryFolder();
  const job = startJob(stubborn, { LOCKMESH_DISCOVER: discover });
  const pids = await pidsOf(job);
  job.child.kill('SIGKILL');
  await untilEnded(pids);
  expect((await job.ended).stdout).not.toContain('term');
});

test('the command does not outlive a killed guard', async () => {
  const { env } = await startService();
  const job = startJob(
    `trap 'echo usr' USR1; sleep 60 & echo "pids $PPID $$ $!."; wait; wait`,
    env,
  );
  const pids = await pidsOf(job);
  // Once the guard forwards a signal, it has also reported the start.
  job.child.kill('SIGUSR1');
  await job.until('usr');
  expect(pids.filter(isRunning)).toHaveLength(3);
  process.kill(pids[0] ?? Number.NaN, 'SIGKILL');
  expect(await job.ended).toMatchObject({ code: 76, stderr: expect.stringContaining('guard') });
  expect(pids.filter(isRunning)).toEqual([]);
});

test('if run is paused, the command gets SIGTERM, and exits before the next grant', async () => {
  const { peer, env } = await startService(5_000);
  const job = startJob(stubborn, env);
  const pids = await pidsOf(job);
  job.child.kill('SIGSTOP');
  await peer.acquire('job');
  expect(pids.filter(isRunning)).toEqual([]);
  await job.until('term');
  job.child.kill('SIGCONT');
  expect((await job.ended).code).toBe(76);
});

test('the command survives a lease and one lost voter, and stops without a quorum', async () => {
  const { a, b, c, urls, env } = await startMesh({ members: true, lease: 3_000 });
  const voters = ['--voters', `a=${urls.a},b=${urls.b},c=${urls.c}`];
  const line = `trap 'echo term; exit 0' TERM; echo runs; sleep 3.5; echo lasts; sleep 60 & wait`;
  const job = startJob(line, env, voters);
  await job.until('runs');
  await a.close();
  await job.until('lasts');
  await Promise.all([b.close(), c.close()]);
  expect(await job.ended).toEqual({
    code: 76,
    stdout: 'runs\nlasts\nterm\n',
    stderr: expect.stringContaining('The lease on job was not renewed in time'),
  });
});

test.each([
  [[], 7_000],
  [['--lease', '9s'], 9_000],
])(
  'run processes with %j change no other option, even as a majority of the voters',
  async (flags, lease) => {
    const { peer, env } = await startService(7_000);
    const jobs = [1, 2].map(() => startJob('echo runs; read line', env, ['--shared', ...flags]));
    await Promise.all(jobs.map((job) => job.until('runs')));
    await eventually(() => {
      expect(peer.status()).toMatchObject({ change: null, lease, voters: [{}, {}, {}] });
    });
    expect(await peer.acquire('other', { steal: true })).toMatchObject({ held: true });
  },
);

test('a signal that the command sends to its own group does not kill the guard', async () => {
  const { env } = await startService();
  const job = startJob('trap "" ALRM; kill -ALRM 0; sleep 0.3; exit 5', env);
  expect((await job.ended).code).toBe(5);
});
