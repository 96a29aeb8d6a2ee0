/** Checks the snippets and recommendations in docs/comparison.md across three instances. */

import assert from 'node:assert/strict';
import { until } from '../../../support/until.ts';
import { codeInRow, type Files, type Instance, type Service, snippet } from './service.ts';

/** Work lasts until the check finishes it, or until its signal aborts. */
const work = `
const running = new Set<() => void>();
export const count = () => running.size;
export const finish = () => [...running].forEach((end) => end());
export function work({ signal }: { signal?: AbortSignal; fence?: number } = {}) {
  let end = () => {};
  return new Promise<void>((resolve, reject) => {
    running.add((end = resolve));
    signal?.addEventListener('abort', () => reject(signal.reason));
  }).finally(() => running.delete(end));
}`;

/** The calls that the page describes in words. */
const calls = `
import { work } from './work.js';
export const hold = (name: string) => peer.locks.request(name, () => work());
export const take = (name: string) => peer.locks.request(name, () => {});
export const nest = () => peer.locks.request('nested', () => take('nested'));
export async function acquireTwice() {
  await using _ = await peer.acquire('twice');
  await peer.acquire('twice', { timeout: 500 });
}
export function cancel(name: string) {
  const controller = new AbortController();
  const call = peer.acquire(name, { signal: controller.signal });
  controller.abort(new Error('Cancelled'));
  return call;
}`;

export function adviceFiles(): Files {
  const after = (text: string): string => snippet('comparison.md', text);
  const insteadOf = (old: string, name: string): string => {
    return `const name = '${name}';\nawait ${codeInRow('comparison.md', `\`${old}\``)[0]};\n`;
  };
  const asFunction = (name: string, code: string): string => {
    return `export async function ${name}() {\n${code}}\n`;
  };
  const functions = [
    asFunction('background', after('**Priorities.**')),
    asFunction('redlock', insteadOf('redlock.using([name], ms, work)', 'invoice:42')),
    asFunction('semaphore', insteadOf('new Semaphore(redis, name, 5)', 'exports')),
  ];
  return { 'work.ts': work, 'advice.ts': calls + functions.join('') };
}

export async function followAdvice(service: Service): Promise<void> {
  await requestTwice(service);
  await passBackgroundWork(service);
  await replaceRedis(service);
}

function works(instance: Instance, count = 1): Promise<void> {
  return until(`${count} callbacks run`, async () => (await instance.call('work/count')) === count);
}

function waitFor(instance: Instance, name: string, count: number): Promise<void> {
  return until(`${count} wait for ${name}`, async () => {
    return (await instance.call('peer/waiters', name)) === count;
  });
}

async function requestTwice([a, b]: Service): Promise<void> {
  // The nested call fails after a lease.
  await Promise.all([
    assert.rejects(a.call('advice/nest'), { code: 'ERR_REENTRANT' }),
    assert.rejects(b.call('advice/acquireTwice'), { code: 'ERR_LOCK_TIMEOUT' }),
  ]);
}

async function passBackgroundWork([a, b, c]: Service): Promise<void> {
  const calls = [a.call('advice/background')];
  await works(a);
  calls.push(b.call('advice/background'));
  await waitFor(b, 'index:background', 1);
  calls.push(c.call('advice/hold', 'index'));
  await waitFor(a, 'index', 1);
  for (const instance of [a, c, b]) {
    await works(instance);
    await instance.call('work/finish');
  }
  await Promise.all(calls);
}

async function replaceRedis([a, b, c]: Service): Promise<void> {
  const holder = a.call('advice/redlock');
  await works(a);
  await assert.rejects(b.call('advice/redlock'), { code: 'ERR_LOCK_TIMEOUT' });
  await assert.rejects(b.call('advice/cancel', 'invoice:42'), { message: 'Cancelled' });
  await Promise.all([a.call('work/finish'), holder]);

  const calls = [a, a, a, b, b].map((instance) => instance.call('advice/semaphore'));
  await Promise.all([works(a, 3), works(b, 2)]);
  calls.push(c.call('advice/semaphore'));
  await until('the sixth call waits', async () => (await c.call<number>('peer/waiters')) > 0);
  assert.equal(await c.call('work/count'), 0);
  await a.call('work/finish');
  await works(c);
  await Promise.all([b.call('work/finish'), c.call('work/finish'), ...calls]);
}
