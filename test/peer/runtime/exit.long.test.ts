/** A process that exits without closing its peer, on real sockets. */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../examples/service/free-ports.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';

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
  // Without the release at the exit, only the promise of release() protects the message.
  process.removeAllListeners('exit').exit();
`;

/**
 * Runs a program as the third voter. Returns a different voter, and the program's exit code and
 * output.
 */
async function afterExit(scheme: string, program: string) {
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
  const args = ['--input-type=module', '-e', program, JSON.stringify(optionsOf(2))];
  const { code, stdout } = await promisify(execFile)(process.execPath, args).catch(
    (error) => error,
  );
  return { code, peer, stdout };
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
  void peer.acquire('x');
  await lock.release();
`;

test.each(['ws', 'wss'])('over %s, exit() frees all locks and keeps its code', async (scheme) => {
  const { code, peer } = await afterExit(scheme, `${holder} process.exit(3);`);
  expect(code).toBe(3);
  const names = ['cached', 'held', 'pool#0', 'pool#1', 'x'];
  expect((await peer.acquire(names, { timeout: 3_000 })).held).toBe(true);
});

test.each(['ws', 'wss'])('over %s, exit() just after a release frees all locks', async (scheme) => {
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises';
    import { createPeer } from 'lockmesh';
    const peer = await createPeer(JSON.parse(process.argv[1]));
    const first = await peer.acquire('first');
    await sleep(10);
    await peer.acquire('second');
    await sleep(100);
    void first.release();
    process.exit();
  `;
  const { peer } = await afterExit(scheme, program);
  expect((await peer.acquire(['first', 'second'], { timeout: 3_000 })).held).toBe(true);
});

test('the exit listeners of the program run while their locks are held', async () => {
  const flush = `process.on('exit', () => console.log(held.held)); await null;`;
  const { peer, stdout } = await afterExit('ws', `${holder} ${flush} process.exit();`);
  expect(stdout).toBe('true\n');
  expect((await peer.acquire('held', { timeout: 3_000 })).held).toBe(true);
});

const hook = 'process.reallyExit = (code) => end(code)';

test.each([
  ['an uncaught exception', `setTimeout(() => { throw new Error('bug'); })`],
  ['a file operation', `(await import('node:fs')).stat('.', () => {}); process.exit()`],
  ['a signal-exit style hook', `const end = process.reallyExit; ${hook}; process.exit()`],
  ['a later exit listener', `process.on('exit', () => {}).exit()`],
])('with %s, the locks stay until their lease expires', async (_, exit) => {
  const { peer, stdout } = await afterExit('ws', `${holder} console.log('exits'); ${exit};`);
  expect(stdout).toMatch(/^exits/);
  expect(await peer.tryAcquire('held')).toBe(null);
});

test('under Deno, which does not list pending work, an exit releases no lock', async () => {
  const asDeno = `import 'data:text/javascript,process.versions.deno = "2"';`;
  const { code, peer } = await afterExit('ws', `${asDeno} ${holder} process.exit(3);`);
  expect(code).toBe(3);
  expect(await peer.tryAcquire('held')).toBe(null);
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
