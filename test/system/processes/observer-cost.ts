/** Measures the overhead of an observer on three voters that hold 10,000 locks. */

import { setTimeout as sleep } from 'node:timers/promises';
import { createObserver } from '../../../src/tools/observer/index.ts';
import { Mesh } from './mesh.ts';

const spanMs = 15_000;

const verdict = await Mesh.run({ options: { lease: 10_000 }, isDirect: true }, async (mesh) => {
  await mesh.dispatch('b', 'takeMany', 'invoice:', 10_000, 'keep');
  await using observer = await createObserver(mesh.accessTo('a'));
  const poll = (limit: number) => Promise.all([observer.report(), observer.locks({ limit })]);
  const used = async () =>
    (await Promise.all(mesh.voters.map((id) => mesh.dispatch(id, 'cpuMs')))).flat();
  const ways: Record<string, () => Promise<unknown>> = {
    'warm-up': () => poll(100),
    'no queries': () => sleep(1_000),
    'each second, 100 listed': () => Promise.all([poll(100), sleep(1_000)]),
    'each second, 10,000 listed': () => Promise.all([poll(10_000), sleep(1_000)]),
    'without a pause, 100 listed': () => poll(100),
  };
  console.log(
    `${(await observer.locks()).total} locks. a is queried, b holds. Percent of one core:`,
  );
  for (const [name, way] of Object.entries(ways)) {
    const before = await used();
    const startedMs = performance.now();
    while (performance.now() - startedMs < spanMs) await way();
    const ms = performance.now() - startedMs;
    const shares = (await used()).map((after, at) => (100 * (after - (before[at] ?? 0))) / ms);
    console.log(name.padEnd(30), shares.map((share) => share.toFixed(1)).join('  '));
  }
  console.log(await mesh.dispatch('b', 'look'));
});
console.log(verdict);
