/** A process that exits without closing its peer, on real sockets. */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import type { Lock, Peer } from '../../../src/peer/index.ts';
import { freePorts } from '../../support/free-ports.ts';

const pem = (name: string) =>
  readFileSync(new URL(`../../support/certificates/${name}.pem`, import.meta.url), 'utf8');

/** The burst runs just before the end of a turn, so the release is the second write. */
const programOf = (leave: string) => `
  import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
  import { createPeer } from 'lockmesh';
  const peer = await createPeer(JSON.parse(process.argv[1]));
  const lock = await peer.acquire('x');
  const ask = (name) => void peer.acquire(name).catch(() => {});
  await sleep(100);
  const beforeEnd = turn();
  ask('opens the turn');
  const afterEnd = turn();
  await beforeEnd;
  for (let at = 0; at < 40; at++) ask('other:' + at);
  ${leave};
  console.log('exits');
  // Without the flush at the exit, only the promise of release() protects the message.
  process.removeAllListeners('exit').exit();
`;

/**
 * Runs a program as the third voter. Returns a different voter, and the program's exit code and
 * output.
 *
 * @param prepare runs on that voter while the program starts
 */
async function afterExit(scheme: string, program: string, prepare?: (peer: Peer) => Promise<void>) {
  const ports = await freePorts(3);
  const optionsOf = (index: number) => ({
    id: `v${index}`,
    voters: Object.fromEntries(
      ports.map((port, at) => [`v${at}`, `${scheme}://127.0.0.1:${port}`]),
    ),
    listen: { host: '127.0.0.1', port: ports[index] ?? 0 },
    lease: 60_000,
    logger: false as const,
    ...(scheme === 'wss' && { tls: { ca: pem('cert'), cert: pem('cert'), key: pem('key') } }),
  });
  const [peer, other] = await Promise.all([createPeer(optionsOf(0)), createPeer(optionsOf(1))]);
  onTestFinished(() => Promise.all([peer.close(), other.close()]).then(() => {}));
  const prepared = prepare?.(peer);
  const args = ['--input-type=module', '-e', program, JSON.stringify(optionsOf(2))];
  const { code, stderr, stdout } = await promisify(execFile)(process.execPath, args).catch(
    (error) => error,
  );
  await prepared;
  return { code, peer, stderr, stdout };
}

test.each([
  ['ws', 'await lock.release()'],
  ['wss', 'await lock.release()'],
  ['wss', 'peer.close(); await lock.release()'],
  ['wss', 'lock.release(); await afterEnd; await lock.release()'],
])('over %s, voters get the release after a burst and: %s', async (scheme, leave) => {
  const { peer, stdout } = await afterExit(scheme, programOf(leave));
  expect(stdout).toBe('exits\n');
  expect((await peer.acquire('x', { timeout: 3_000 })).held).toBe(true);
});

const holder = `
  import { createPeer } from 'lockmesh';
  const peer = await createPeer(JSON.parse(process.argv[1]));
  await (await peer.acquire('cached', { linger: 60_000 })).release();
  const [lock] = await Promise.all([peer.acquire('x'), peer.semaphore('pool', 2).acquire()]);
  const held = await peer.acquire('held');
  held.signal.onabort = () => process.exit(1);
  await lock.release();
`;

test.each(['ws', 'wss'])('over %s, exit() frees only unused locks', async (scheme) => {
  const { code, peer } = await afterExit(scheme, `${holder} process.exit(3);`);
  expect(code).toBe(3);
  expect((await peer.acquire(['cached', 'x'], { timeout: 3_000 })).held).toBe(true);
  expect(await peer.tryAcquire('held')).toBe(null);
  expect(await peer.tryAcquire(['pool#0', 'pool#1'])).toBe(null);
});

test.each(['ws', 'wss'])('over %s, exit() sends a release just before it', async (scheme) => {
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises';
    import { createPeer } from 'lockmesh';
    const peer = await createPeer(JSON.parse(process.argv[1]));
    const first = await peer.acquire('first');
    await sleep(10);
    const second = await peer.acquire('second');
    await sleep(100);
    void first.release();
    void second.release();
    process.exit();
  `;
  const { peer } = await afterExit(scheme, program);
  expect((await peer.acquire(['first', 'second'], { timeout: 3_000 })).held).toBe(true);
});

/** A cached lock is granted synchronously, but its caller continues only later. */
const cachedNames = `
  import { setTimeout as sleep } from 'node:timers/promises';
  import { createPeer } from 'lockmesh';
  const peer = await createPeer(JSON.parse(process.argv[1]));
  for (const name of ['x', 'running']) await peer.withLock(name, () => {}, { linger: 60_000 });
  await sleep(100);
  const work = () => console.log('started');
  const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60);
`;

test.each([
  ['acquire has not returned', `await peer.acquire('running'); peer.acquire('x'); process.exit();`],
  [
    'the callback is next in its batch',
    `peer.withLock('running', () => process.exit()); peer.withLock('x', work);`,
  ],
  [
    'the callback is queued for a later turn',
    `peer.withLock('running', () => block() && new Promise(() => setImmediate(process.exit)));
    peer.withLock('x', work);`,
  ],
])('exit() frees a granted lock if %s', async (_, calls) => {
  const { peer, stdout } = await afterExit('ws', cachedNames + calls);
  expect(stdout).toBe('');
  expect((await peer.acquire('x', { timeout: 3_000 })).held).toBe(true);
  expect(await peer.tryAcquire('running')).toBe(null);
});

test('the exit listeners of the program can use and release their locks', async () => {
  const flush = `process.on('exit', () => {
    console.log(held.held, held.signal.aborted);
    void held.release();
  })`;
  const { peer, stdout } = await afterExit('ws', `${holder} ${flush}; await null; process.exit();`);
  expect(stdout).toBe('true false\n');
  expect((await peer.acquire('held', { timeout: 3_000 })).held).toBe(true);
});

test.each(['held.release()', 'peer.close()'])(
  'at an exit, an abort listener that calls %s frees no lock',
  async (call) => {
    // The first release of a turn is sent immediately.
    const program = `${holder}
      held.signal.onabort = () => ${call} && console.log('aborted');
      setTimeout(() => process.exit(), 100);
    `;
    const { peer, stdout } = await afterExit('ws', program);
    expect(stdout).toBe('aborted\n');
    expect(await peer.tryAcquire('held')).toBe(null);
  },
);

test('at an exit, an abort listener frees no lock of a different peer', async () => {
  const program = `
    import { createPeer } from 'lockmesh';
    const { signal } = await (await createPeer({ logger: false })).acquire('local');
    const peer = await createPeer(JSON.parse(process.argv[1]));
    const held = await peer.acquire('held');
    signal.onabort = () => held.release() && console.log('aborted');
    setTimeout(() => process.exit(), 100);
  `;
  const { peer, stdout } = await afterExit('ws', program);
  expect(stdout).toBe('aborted\n');
  expect(await peer.tryAcquire('held')).toBe(null);
});

/** The delay lets a TLS socket finish its last write. Until then, it sends no further frame. */
const throwing = `setTimeout(() => { throw new Error('bug'); }, 100)`;
const exitingHandler = `process.on('uncaughtException', (error) => {
  console.error(error);
  process.exit(3);
})`;

/** Voters vote in advance behind a lock of the same peer, so only a withdrawal frees `awaited`. */
const busyHolder = `
  import { createPeer } from 'lockmesh';
  const peer = await createPeer(JSON.parse(process.argv[1]));
  const linger = 60_000;
  for (const name of ['cached', 'reused']) await peer.withLock(name, () => {}, { linger });
  await peer.acquire('reused', { linger });
  const read = () => peer.acquire('shared', { linger, mode: 'shared' });
  const [reader] = await Promise.all([read(), read()]);
  await reader.release();
  await peer.semaphore('pool', 1).acquire();
  const held = await peer.acquire('held');
  held.signal.onabort = () => console.log('aborted');
  for (const names of [['held', 'awaited'], 'reused', 'shared']) {
    peer.acquire(names).finally(() => console.log('settled'));
  }
  await peer.query({ scope: 'mesh' });
`;

test.each([
  ['an uncaught exception', 'ws', throwing, 1],
  ['an uncaught exception', 'wss', throwing, 1],
  ['an unhandled rejection', 'ws', `Promise.reject(new Error('bug'))`, 1],
  ['a handler that exits', 'ws', `${exitingHandler}; ${throwing}`, 3],
  [
    'an abort listener that throws during a core step',
    'ws',
    `(await peer.acquire('brief', { maxHold: 500 })).signal.onabort = () => {
      throw new Error('bug');
    }`,
    1,
  ],
])('%s over %s frees only the locks that are not in use', async (_, scheme, crash, exitCode) => {
  const { code, peer, stderr, stdout } = await afterExit(scheme, `${busyHolder} ${crash};`);
  expect({ code, stdout }).toEqual({ code: exitCode, stdout: 'aborted\n' });
  expect(stderr.match(/^\w*Error.*/gm)).toEqual(['Error: bug']);
  expect((await peer.acquire(['awaited', 'cached'], { timeout: 3_000 })).held).toBe(true);
  for (const name of ['held', 'pool#0', 'reused', 'shared']) {
    expect(await peer.tryAcquire(name), name).toBe(null);
  }
});

test.each([
  ['a semaphore call', ['pool#0'], `void peer.semaphore('pool', 1).acquire()`],
  [
    'the kept claims of a semaphore',
    Array.from({ length: 39 }, (_, slot) => `pool#${slot}`),
    `const pool = peer.semaphore('pool', 40);
    let permit = await pool.acquire();
    for (let waits = 0; waits < 3; waits++) {
      const next = pool.acquire();
      await sleep(200);
      await permit.release();
      permit = await next;
    }`,
  ],
  ['a standby', ['leader'], `void peer.elect('leader').run(() => {})`],
])('an uncaught exception withdraws %s', async (_, names, wait) => {
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises';
    import { createPeer } from 'lockmesh';
    const peer = await createPeer(JSON.parse(process.argv[1]));
    await peer.ready();
    while ((await peer.query({ scope: 'mesh' })).held.length === 0) await sleep(10);
    ${wait};
    await sleep(200);
    ${throwing};
  `;
  let lock: Lock | undefined;
  const { peer, stderr } = await afterExit('ws', program, async (voter) => {
    lock = await voter.acquire(names);
  });
  expect(stderr).toContain('Error: bug');
  await lock?.release();
  expect((await peer.acquire(names, { timeout: 3_000 })).held).toBe(true);
});

test('a call keeps waiting if an exception handler keeps the process alive', async () => {
  const program = `${holder}
    const next = peer.acquire('held');
    held.signal.onabort = null;
    process.on('uncaughtException', () => setTimeout(() => held.release()));
    ${throwing};
    console.log((await next).held);
    process.exit();
  `;
  expect((await afterExit('ws', program)).stdout).toBe('true\n');
});

test('a mesh of one exits with 0 while a call waits, and never settles that call', async () => {
  const program = `
    import { createPeer } from 'lockmesh';
    const peer = await createPeer({ logger: false });
    await peer.acquire('x');
    peer.acquire('x').finally(() => console.log('went on'));
  `;
  const args = ['--input-type=module', '-e', program];
  expect(await promisify(execFile)(process.execPath, args)).toEqual({ stdout: '', stderr: '' });
});
