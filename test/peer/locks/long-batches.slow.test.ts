/** Batches that outlast both `maxHold` and the lease, on three real processes. */

import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Child } from '../../support/child.ts';
import { freePorts } from '../../support/free-ports.ts';
import { projectRoot } from '../../support/project-root.ts';
import type { Batch, InstanceOrders } from './synchronous-work-program.ts';

const program = join(projectRoot(), 'test/peer/locks/synchronous-work-program.ts');
const batch: Batch = { call: 'withLock with maxHold', shape: 'burst', count: 400, workMs: 50 };
const ids = Array.from({ length: batch.count }, (_, id) => id);
const nameCount = 40;
const timeoutMs = 180_000;

let instances: Child<InstanceOrders>[] = [];

function fail(error: Error): never {
  throw error;
}

beforeEach(async () => {
  const ports = await freePorts(3);
  const voters = Object.fromEntries(ports.map((port) => [`v${port}`, `ws://127.0.0.1:${port}`]));
  instances = ports.map((port) => {
    const setup = { id: `v${port}`, voters, listen: { host: '127.0.0.1', port } };
    return new Child(program, { name: setup.id, setup, patienceMs: timeoutMs, fail });
  });
  await Promise.all(instances.map((instance) => instance.dispatch('role')));
  await Promise.all(instances.map((instance) => instance.dispatch('hold')));
});

afterEach(() => Promise.all(instances.map((instance) => instance.close())));

/** Returns the order in which each of the first `instanceCount` instances ran its callbacks. */
async function expectSuccess(instanceCount: number, calls: Batch): Promise<number[][]> {
  const busy = instances.slice(0, instanceCount);
  const results = await Promise.all(busy.map((instance) => instance.dispatch('run', calls)));
  const losses = await Promise.all(instances.map((instance) => instance.dispatch('losses')));
  expect(results.flatMap(({ errors }) => errors)).toEqual([]);
  expect(losses.flat()).toEqual([]);
  return results.map(({ order }) => order);
}

/** Groups the calls by name. The sort is stable, so the calls for each name keep their order. */
function byName(order: readonly number[]): number[] {
  return order.toSorted((one, other) => (one % nameCount) - (other % nameCount));
}

test('400 slow callbacks for distinct names succeed in order', { timeout: timeoutMs }, async () => {
  expect(await expectSuccess(1, batch)).toEqual([ids]);
});

test('callbacks of three instances keep the order of each name', {
  timeout: timeoutMs,
}, async () => {
  const orders = await expectSuccess(3, { ...batch, nameCount });
  expect(orders.map(byName)).toEqual(Array(3).fill(byName(ids)));
});
