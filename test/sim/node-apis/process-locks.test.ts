/** `navigator.locks` covers one simulated process, and otherwise behaves like that of Node. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { locks } from 'node:worker_threads';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const never = () => new Promise(() => {});
const isFree = (name) => navigator.locks.request(name, { ifAvailable: true }, Boolean);

test('a lock excludes no other process, and disappears in a crash', async () => {
  const found = [];
  await runSim({ seeds: 2, nodes: 2 }, async (sim) => {
    found.length = 0;
    for (const node of sim.nodes) {
      await node.run(async ({ id }) => {
        const wasFree = await isFree('invoice');
        void locks.request('invoice', never);
        found.push([id, wasFree, await isFree('invoice'), (await locks.query()).held.length]);
      });
    }
    sim.node('a').crash();
    await sim.node('a').restart();
    await sim.sleep(1);
    expect(await isFree('invoice')).toBe(true);
  });
  expect(found).toEqual(['a', 'b', 'a'].map((id) => [id, true, false, 1]));
  expect(await isFree('invoice')).toBe(true);
});

test('a callback that throws releases its lock', () =>
  runSim({ nodes: 1 }, async () => {
    await expect(locks.request('invoice', () => JSON.parse(''))).rejects.toThrow(SyntaxError);
    expect(await isFree('invoice')).toBe(true);
  }));

const request = fc.record({
  name: fc.constantFrom('a', 'a', 'a', 'b', '-c'),
  options: fc.oneof(
    fc.constantFrom(undefined, { ifAvailable: true }, { steal: true }, { mode: 'read' }),
    fc.record({ mode: fc.constantFrom('shared', 'exclusive'), ifAvailable: fc.boolean() }),
    fc.constantFrom({ mode: 'shared' }, { mode: 'shared', steal: true }),
  ),
  hasSignal: fc.constantFrom(false, false, true),
  work: fc.constantFrom('wait', 'wait', 'wait', 'return', 'throw'),
});
const ending = fc.record({ how: fc.constantFrom('resolve', 'reject', 'abort'), index: fc.nat(5) });

/** Returns what happens in each turn. Microtasks may finish in a different order. */
async function play(turns) {
  const calls = [];
  const log = [];
  let events = [];
  for (const steps of turns) {
    for (const { hasSignal, how, index, name, options, work } of steps) {
      if (how !== undefined) {
        calls[index]?.[how]('reason');
        continue;
      }
      const controller = new AbortController();
      const { promise, resolve, reject } = Promise.withResolvers();
      promise.catch(() => {});
      const id = calls.push({ abort: (why) => controller.abort(why), reject, resolve });
      const given = hasSignal ? { ...options, signal: controller.signal } : options;
      navigator.locks
        .request(name, given, (lock) => {
          events.push(`${id} starts with ${lock?.mode} ${lock?.name}`);
          // Node 26.15 never releases the lock of a callback that throws synchronously.
          if (work === 'throw') return Promise.reject('an error');
          return work === 'wait' ? promise : 'a value';
        })
        .then(
          (value) => events.push(`${id} returns ${value}`),
          (error) => events.push(`${id} throws ${error}`),
        );
    }
    await nextTurn();
    const state = Object.entries(await navigator.locks.query());
    const entries = state.flatMap(([key, list]) => list.map((it) => JSON.stringify([key, it])));
    log.push([...events, ...entries].toSorted());
    events = [];
  }
  for (const call of calls) call.resolve();
  await nextTurn();
  return log;
}

test('requests, steals, aborts and queries give the same results as in Node', async () => {
  const turn = fc.array(fc.oneof(request, request, ending), { maxLength: 3 });
  const scripts = await fc.sample(fc.array(turn, { minLength: 4 }), { numRuns: 300, seed: 1 });
  const expected = [];
  for (const script of scripts) expected.push(await play(script));
  expect(String(expected)).toMatch(/AbortError/);
  expect(String(expected)).toMatch(/pending/);
  await runSim({ seeds: 1, nodes: 1 }, (sim) =>
    sim.node('a').run(async () => {
      for (const [index, script] of scripts.entries())
        expect(await play(script), JSON.stringify(script)).toEqual(expected[index]);
    }),
  );
});
