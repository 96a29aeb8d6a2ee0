/**
 * Runs each example in its own process, as a reader would, and checks that it prints what its
 * comments describe.
 */

import { execFile } from 'node:child_process';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { firstLock, programIn, requireTurns } from '../../support/first-lock.ts';
import { root } from '../../support/sources.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { Recipes } from '../recipes/recipes.ts';

describe('the examples', () => {
  test('quick-start, started as in README.md, lets three processes take turns', async () => {
    await Recipes.use([], async (recipes) => {
      recipes.write(firstLock.file, programIn(join(recipes.folder, 'locks')));
      const { stdout, stderr } = await recipes.run('sh', '-c', firstLock.start);
      expect(stderr).toBe('');
      requireTurns(stdout);
    });
  });

  test('three-peers admits one holder at a time, and survives the loss of a peer', async () => {
    expect(await run('three-peers', String(await threeFreePorts()))).toEqual([
      'a mesh of three voters, with a quorum of two',
      'at most 1 peer held the lock at a time',
      'a holds account:1 and account:2',
      'b gets account:1: false; c may read account:2: true',
      'without c, b still gets the lock: true',
    ]);
  });

  test('permits admits two holders at a time, and grants whichever lock is free', async () => {
    expect(await run('permits')).toEqual([
      'at most 2 exports ran at once',
      'in slots 0 and 1',
      'a and b have different cards: true',
      'c gets one: false',
      'c gets the card that a releases: true',
    ]);
  });

  test('look prints the holders and the waiters', async () => {
    const seen = ['a holds report (exclusive)', 'b holds invoice:1 (exclusive)'];
    seen.push('b holds invoice:2 (shared)', 'b waits for report');
    expect(await run('look')).toEqual([
      ...seen,
      'c waits for report',
      'c gives up: ERR_PEER_CLOSED',
      'without c:',
      ...seen,
      'b gets report',
    ]);
  });

  test('steal notifies the worker, whose late write is rejected', async () => {
    expect(await run('steal')).toEqual([
      "the worker's signal aborts: ERR_LOCK_STOLEN",
      'the console holds the lock: true',
      'the console writes: true',
      "the worker's request rejects: AbortError",
      'the worker writes late: false',
      'the waiter gets the lock next: true',
    ]);
  });

  test('downgrade admits readers, but no writer', async () => {
    expect(await run('downgrade')).toEqual([
      'a reader finds index 1',
      'a reader finds index 1',
      'shared, and held: true',
      'readers have greater tokens: true',
      'no peer can rebuild meanwhile: true',
      'the next builder holds the lock: exclusive',
    ]);
  });

  test('leader shows the same leader to all peers, and then its successor', async () => {
    expect(await run('leader')).toEqual([
      'all see the same leader: true',
      'number of leaders: 1',
      'another peer takes over: true',
      'both remaining peers see the new leader: true',
      'all campaigns end: true',
    ]);
  });

  test('deadlock prints the cycle, and one caller gets both locks', async () => {
    const lines = await run('deadlock');
    expect(lines.toSorted()).toEqual([
      'a caller holds account:1 and waits for account:2',
      'a caller holds account:2 and waits for account:1',
      'c holds account:1 and account:2',
    ]);
  });

  test('cron completes a failed run with a retry', async () => {
    expect(await run('cron')).toEqual([
      'job-failed: Error: The mail server is busy',
      expect.stringMatching(/^attempt 2 sends the report for \d{4}$/),
    ]);
  });

  test('fenced-store rejects the late write', async () => {
    expect(await run('fenced-store')).toEqual([
      'first.signal aborts: ERR_LOCK_LOST',
      'second has the greater token: true',
      'second writes: true',
      'first still holds: false',
      'first writes late: false',
      'the store has: written by the second',
      'first.throwIfLost() throws',
    ]);
  });

  test('simulate finds the bug, shows how to replay it, and passes the fixed service', async () => {
    const lines = await run('simulate');
    expect(lines).toHaveLength(6);
    const [was, fails = '', takes = '', repeat = '', mended, passes] = lines;
    expect([was, mended, passes]).toEqual([
      'without fencing:',
      'with fencing:',
      '  every seed passes',
    ]);
    expect(fails).toMatch(/^ {2}seed \d+ fails: Error: \d+ deposits, \d+ left$/);
    expect(takes).toMatch(/^ {2}the fault: .*[abc] is paused for \d+ ms$/);
    expect(repeat).toMatch(/^ {2}to reproduce it: runSim\({ …, replay: 'sim1-[0-9a-z-]+' }, …\)$/);
  });

  test('from-redis fixes the bugs in the Redis lock functions', async () => {
    expect(await run('from-redis')).toEqual([
      'ann gets it: true',
      'bob gets it too: false',
      'bob releases what ann holds: false',
      'ann: LockLostError',
      'bob gets it once it expired: true',
      'ann releases what bob holds: false',
      'bob releases it: true',
    ]);
  });
});

/** Runs an example and returns its output lines. Rejects unless it exits with 0. */
async function run(name: string, ...args: readonly string[]): Promise<readonly string[]> {
  const file = `examples/${name}.ts`;
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [file, ...args], {
    cwd: root,
    env: { ...process.env, HOME: temporaryFolder() }, // for the examples that use ~/.first-lock
    timeout: 60_000,
  });
  expect(stderr).toBe('');
  return stdout.trimEnd().split('\n');
}

/** Returns the first of three consecutive ports that are currently free. */
async function threeFreePorts(): Promise<number> {
  for (let first = 20_000 + (process.pid % 10_000); ; first += 3) {
    const servers = await Promise.all([0, 1, 2].map((index) => listening(first + index)));
    await Promise.all(servers.map((server) => server && promisify(server.close.bind(server))()));
    if (servers.every((server) => server !== null)) return first;
  }
}

/** Starts a server on the port, or returns `null` if the port is in use. */
function listening(port: number): Promise<Server | null> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(null));
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => resolve(server));
  });
}
