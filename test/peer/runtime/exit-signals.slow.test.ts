/** The signals of a process that exits, and the child processes that were given one. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';

/**
 * `start` runs a child that shares the program's output, and prints if it is left running. Node
 * emits `error` on an aborted child, and nothing listens for that event here.
 */
const prelude = `
  import { spawn } from 'node:child_process';
  import { exit } from 'node:process';
  import { createPeer } from 'lockmesh';
  const peer = await createPeer({ logger: false });
  const forever = () => new Promise(() => {});
  let onStarted;
  const started = new Promise((resolve) => { onStarted = resolve; });
  const script = "process.stdin.resume().on('end', () => console.log('left running'))";
  const start = (signal) => {
    const stdio = ['pipe', 'inherit', 'ignore'];
    return spawn(process.execPath, ['-e', script], { signal, stdio }).on('spawn', onStarted);
  };
  const work = ({ signal }) => start(signal) && forever();
`;

/** Resolves once the program and its children have exited. */
async function run(program: string) {
  const child = spawn(process.execPath, ['--input-type=module', '-e', prelude + program]);
  const [[code], stdout, stderr] = await Promise.all([
    once(child, 'close'),
    text(child.stdout),
    text(child.stderr),
  ]);
  return { code, stdout, errors: stderr.match(/^\w*Error.*/gm) ?? [] };
}

test('a child without a signal is left running', async () => {
  const program = `void peer.withLock('x', () => work({})); await started; process.exit(7);`;
  expect(await run(program)).toEqual({ code: 7, stdout: 'left running\n', errors: [] });
});

test.each([
  `peer.withLock('x', work)`,
  `peer.withLock('x', () => peer.withLock('y', work))`,
  `peer.withLock('x', ({ signal }) => work({ signal: AbortSignal.any([signal]) }))`,
  `peer.withLock('x', ({ signal }) => { start(signal).unref(); return forever(); })`,
  `peer.withLock('x', (lock) => { peer.close({ drain: 60_000 }); return work(lock); })`,
  `peer.acquire('x').then(work)`,
  `peer.locks.request('x', work)`,
  `peer.semaphore('x', 2).acquire().then(work)`,
  `peer.elect('x').run(work)`,
  `peer.runOnce('x', work)`,
  `peer.schedule('x', '* * * * * *', work)`,
  `peer.singleton('x', work, { per: 'always' })`,
  `peer.singleton('x', work, { per: 'id', remember: 60_000 })('id')`,
  `peer.singleton('x', work, { per: 60_000 })()`,
])('an exit stops the child of %s', async (call) => {
  const program = `void ${call}; await started; process.exit(7);`;
  expect(await run(program)).toEqual({ code: 7, stdout: '', errors: [] });
});

const listeners = `
  const { signal } = await peer.acquire('first');
  signal.addEventListener('abort', () => { throw new Error('from a listener'); });
  signal.addEventListener('abort', async () => { throw new Error('from a promise'); });
  signal.addEventListener('abort', () => { process.exit(20); console.log('went on'); });
  signal.addEventListener('abort', () => exit(21));
  signal.addEventListener('abort', () => process.kill(process.pid, 'SIGTERM'));
  signal.addEventListener('abort', () => process.kill(process.pid, 'SIGKILL'));
  signal.addEventListener('abort', () => { process.exitCode = 22; });
  start(signal).on('error', () => process.exit(23));
  void peer.withLock('second', work);
  await peer.withLock('third', () => started);
`;

test.each([
  ['process.exit()', 0, []],
  ['process.exit(7)', 7, []],
  ['process.exitCode = 7; process.exit()', 7, []],
  [`setTimeout(() => { throw new Error('bug'); })`, 1, ['Error: bug']],
  [`void Promise.reject(new Error('bug'))`, 1, ['Error: bug']],
  [`process.once('beforeExit', () => setTimeout(exit, 20, 7)); idle()`, 7, []],
])('after %s, no abort listener changes the code or spares a child', async (end, code, errors) => {
  const idle = `const idle = () => process._getActiveHandles().forEach((it) => it.unref());`;
  expect(await run(`${idle} ${listeners} ${end};`)).toEqual({ code, stdout: '', errors });
});

test.each([
  `peer.withLock('x', exitOnAbort)`,
  `peer.elect('x').run(exitOnAbort)`,
  `peer.singleton('x', exitOnAbort, { per: 60_000 })()`,
])('if an abort listener of %s exits, the later listeners still stop a child', async (call) => {
  const program = `
    const exitOnAbort = ({ signal }) => {
      signal.onabort = () => process.exit(7);
      return work({ signal });
    };
    void ${call};
    await started;
    await peer.close();
  `;
  expect(await run(program)).toEqual({ code: 7, stdout: '', errors: [] });
});

test('the reason says that the process is exiting', async () => {
  const { stdout } = await run(`
    const { signal } = await peer.acquire('x');
    signal.onabort = () => console.log(signal.reason.code, signal.reason.message);
    process.exit();
  `);
  expect(stdout).toBe('ERR_PEER_CLOSED Cannot continue: the process is exiting\n');
});

test('a process that runs out of work during a top-level await exits with 13', async () => {
  expect((await run(`await peer.withLock('x', forever);`)).code).toBe(13);
});

test('a process that runs out of work does not resume its callbacks', async () => {
  const program = `
    const untilAborted = ({ signal }) => new Promise((_, reject) => { signal.onabort = reject; });
    peer.withLock('x', untilAborted).catch(() => process.exit(20));
  `;
  expect(await run(program)).toEqual({ code: 0, stdout: '', errors: [] });
});
