/** The verrou store passes verrou's own driver tests, and has the documented limits. */

import assert from 'node:assert/strict';
import { until } from '../../../support/until.ts';
import { libraryExample } from '../recipes.ts';
import type { Files, Service } from './service.ts';

/** The tests leave their locks held. */
const suite = `
import { assert } from '@japa/assert';
import { configure, run, test } from '@japa/runner';
import { registerStoreTestSuite } from '@verrou/core/test_suite';
import { meshStore } from './store.js';
export async function results() {
  const results: Record<string, string[]> = {};
  const createStore = () => meshStore(peer);
  const importer = () => void test.group('store', (group) => {
    group.each.teardown(() => createStore().forceDelete('foo'));
    registerStoreTestSuite({ test, createStore });
  });
  configure({
    files: () => [new URL(import.meta.url)],
    importer,
    plugins: [assert()],
    reporters: { activated: ['results'], list: [{ name: 'results', handler(_, emitter) {
      emitter.on('test:end', ({ errors, title }) => {
        results[title.original] = errors.map(({ error }) => error.message);
      });
    } }] },
    timeout: 20_000,
  });
  await run();
  return results;
}`;

const user = `
import { Verrou } from '@verrou/core';
import type { SerializedLock } from '@verrou/core/types';
import { meshStore } from './store.js';
const stores = { mesh: { driver: { factory: () => meshStore(peer) } } };
const verrou = new Verrou({ default: 'mesh', stores });
export async function take(name: string, ttl: string | null) {
  const lock = verrou.createLock(name, ttl);
  return (await lock.acquireImmediately()) ? lock.serialize() : null;
}
type Method = 'extend' | 'forceRelease' | 'isExpired' | 'isLocked' | 'release';
export const restored = (lock: SerializedLock, name: Method) => verrou.restoreLock(lock)[name]();`;

export function verrouFiles(): Files {
  return { 'store.ts': libraryExample('verrou.ts'), 'suite.ts': suite, 'verrou.ts': user };
}

const notOwned = { code: 'E_LOCK_NOT_OWNED' };

export async function passDriverTests([a]: Service): Promise<void> {
  const results = Object.entries(await a.call<Record<string, string[]>>('suite/results'));
  assert.equal(results.length, 25);
  assert.deepEqual(
    results.filter(([, errors]) => errors.length > 0),
    [],
  );
}

export async function showLimits([a, b, c]: Service): Promise<void> {
  // A timer for 30 days would end at once.
  const lock = await a.call('verrou/take', 'order', '30d');
  assert.equal(await b.call('verrou/take', 'order', '1h'), null);
  await until('b sees the lock', () => b.call('verrou/restored', lock, 'isLocked'));
  await assert.rejects(b.call('verrou/restored', lock, 'release'), notOwned);
  await assert.rejects(b.call('verrou/restored', lock, 'extend'), notOwned);
  await a.call('verrou/restored', lock, 'extend');

  await b.call('verrou/restored', lock, 'forceRelease');
  assert.equal(await a.call('verrou/restored', lock, 'isExpired'), false);
  await assert.rejects(a.call('verrou/restored', lock, 'extend'), notOwned);
  await until('c gets the lock', () => c.call('verrou/take', 'order', '1h'));

  const free = await a.call('verrou/take', 'free', null);
  await a.call('verrou/restored', free, 'release');
  await until('the lock is free', async () => !(await a.call('verrou/restored', free, 'isLocked')));
  for (const { child } of [b, c]) child.kill('SIGSTOP');
  await Promise.all([
    a.call('verrou/restored', free, 'isLocked').then((isLocked) => assert.equal(isLocked, true)),
    assert.rejects(a.call('verrou/take', 'free', null), { code: 'ERR_NO_QUORUM' }),
  ]);

  c.child.kill('SIGKILL');
  b.child.kill('SIGCONT');
  await until('the lock of c is freed before its TTL', () => {
    return b.call<boolean>('verrou/take', 'order', '1h').catch(() => false);
  });
}
