/** Bursts and loops of calls with synchronous work, in two real processes. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Child } from '../../support/child.ts';
import { freePorts } from '../../support/free-ports.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { projectRoot } from '../../support/project-root.ts';
import { isWindows } from '../../support/systems.ts';
import type { Batch, End, InstanceOrders } from './synchronous-work-program.ts';

const program = join(projectRoot(), 'test/peer/locks/synchronous-work-program.ts');
const lease = 4_000;
const workMs = 30;

/**
 * Two callbacks start within 50 ms, or fewer on a slow machine. A loop that moves from a socket's
 * callback to an immediate gets that time twice before the next timer.
 */
const perTurnMax = { burst: 2, loop: 4 };

const withCallbacks = [
  'withLock',
  'withLock on one name',
  'withLock on a cached lock',
  'locks.request',
  'locks.request on a busy lock',
  'semaphore.request',
  'runOnce',
  'a singleton job',
  'election.run',
  'a worker',
  'schedule.run',
] as const;

const withoutCallbacks = [
  'acquire',
  'tryAcquire on a busy lock',
  'acquire with an aborted signal',
  'a kept result',
  'runOnce with an aborted signal',
  'resign',
  'query',
  'ready',
] as const;

const instances: Record<string, Child<InstanceOrders>> = {};
const discover = mkdtempSync(join(isWindows ? tmpdir() : '/tmp', 'lockmesh-'));

function fail(error: Error): never {
  throw error;
}

beforeAll(async () => {
  for (const name of ['voter', 'member']) {
    const options = { name, setup: { discover, lease }, patienceMs: 50_000, fail };
    const instance = new Child<InstanceOrders>(program, options);
    instances[name] = instance;
    expect(await instance.dispatch('role')).toBe(name);
    await instance.dispatch('hold');
  }
});

afterAll(async () => {
  for (const instance of Object.values(instances).reverse()) await instance.close();
  rmSync(discover, { recursive: true, force: true, maxRetries: 20 });
});

describe.each(['voter', 'member'])('on the only %s', (role) => {
  async function expectSuccess(batch: Batch): Promise<void> {
    const result = await instances[role].dispatch('run', batch);
    expect(result.errors).toEqual([]);
    expect(result.order).toEqual(Array.from({ length: batch.count }, (_, id) => id));
    expect(result.perTurnMax).toBeLessThanOrEqual(perTurnMax[batch.shape]);
    for (const instance of Object.values(instances)) {
      expect(await instance.dispatch('losses')).toEqual([]);
    }
  }

  test.each(withCallbacks)('a burst of %s succeeds in order, while timers run', (call) =>
    expectSuccess({ call, shape: 'burst', count: 6, workMs }),
  );

  test.each([...withCallbacks, ...withoutCallbacks])('timers run during a loop of %s', (call) =>
    expectSuccess({ call, shape: 'loop', count: 7, workMs }),
  );

  test('a burst that outlasts the lease costs no process a lock', () =>
    expectSuccess({ call: 'withLock', shape: 'burst', count: 150, workMs }));
});

/**
 * Runs a batch of jobs in a process that ends early, and then the same batch on `other`.
 *
 * @returns how many jobs the first process left for `other`
 */
async function expectNoLostJob(end: End, setup: object, other: Child<InstanceOrders>) {
  const ids = Array.from({ length: 10 }, (_, id) => `${end} ${id}`);
  let before: string[] = [];
  await new Promise((fail) => {
    const hear = ({ started }) => {
      before = started;
    };
    const options = { name: end, setup, patienceMs: 50_000, hear, fail };
    const exiting = new Child<InstanceOrders, { started: string[] }>(program, options);
    void exiting.dispatch('role').then(() => exiting.post('runJobs', ids, end));
  });
  const after = await other.dispatch('runJobs', ids);
  expect([...before, ...after].sort()).toEqual(ids.map((id) => `message@${id}`));
  return after.length;
}

test.each(['exit', 'throw'] as const)(
  'a batch of jobs loses none if the process ends with %s',
  async (end) => {
    expect(await expectNoLostJob(end, { discover, lease }, instances.voter)).toBeGreaterThan(0);
  },
);

describe('over TLS', () => {
  let mesh: object;

  function start(id: string, options: object = {}): Child<InstanceOrders> {
    const setup = { ...mesh, ...options, id };
    instances[id] = new Child<InstanceOrders>(program, {
      name: id,
      setup,
      patienceMs: 50_000,
      fail,
    });
    return instances[id];
  }

  beforeAll(async () => {
    const [port] = await freePorts(1);
    const { cert, key } = issueCertificate({ from: 0, to: Date.now() + 3_600_000 }).tls;
    const voters = { 'tls-voter': `wss://127.0.0.1:${port}` };
    mesh = { voters, members: true, lease, tls: { cert, key, ca: cert } };
    await start('tls-voter', { listen: { host: '127.0.0.1', port } }).dispatch('role');
  });

  test.each(['exit', 'timer'] as const)(
    'a batch of jobs with fast writes loses none at an early %s',
    async (end) => {
      await expectNoLostJob(end, { ...mesh, id: end }, instances['tls-voter']);
    },
  );

  test('a batch of jobs that outlasts the lease costs no lock', async () => {
    const member = start('tls-member');
    await member.dispatch('hold');
    const batch = { call: 'a singleton job', shape: 'burst', count: 300, workMs } as const;
    expect((await member.dispatch('run', batch)).errors).toEqual([]);
    expect(await member.dispatch('losses')).toEqual([]);
  });
});
