/**
 * Three instances call 5,000 jobs concurrently, for several occurrences. Each job must run once per
 * occurrence.
 */

import assert from 'node:assert/strict';
import { test } from 'vitest';
import { Mesh } from './mesh.ts';

const count = 5_000;

test(`${count} jobs that are due at once each run once, through a rolling restart`, async () => {
  const options = { lease: 30_000 }; // longer than an occurrence takes on a busy machine
  await Mesh.run({ isDirect: true, options, patienceMs: 180_000 }, async (mesh) => {
    const first = Math.floor(Date.now() / 1_000) * 1_000;
    const fire = async (what: string, number: number, names = mesh.names): Promise<void> => {
      const ran = await runsOf(mesh, { what, due: first + 1_000 * number, names });
      assert.equal(new Set(ran).size, count, `Jobs were lost in ${what}`);
      assert.equal(ran.length, count, `Jobs ran twice in ${what}`);
    };
    await fire('the first occurrence', 0);
    await fire('the second occurrence', 1);
    const restart = (name: string) => mesh.close(name).then(() => mesh.start(name));
    await Promise.all([fire('an occurrence while c restarts', 2, ['a', 'b']), restart('c')]);
    await restart('b');
    await restart('a');
    const late = { what: 'a late call after all restarts', due: first + 2_000, names: ['a'] };
    assert.equal((await runsOf(mesh, late)).length, 0, 'Job records were lost during the restarts');
    assert.deepEqual(mesh.record.incidents, []);
  });
});

interface Fire {
  readonly what: string;
  readonly due: number;
  /** The processes that call. */
  readonly names: readonly string[];
}

/** Prints how long the calls took. @returns the number of the job, for each run */
async function runsOf(mesh: Mesh, { what, due, names }: Fire): Promise<number[]> {
  const startedAt = performance.now();
  const ran = await Promise.all(names.map((name) => mesh.dispatch(name, 'fireMany', count, due)));
  const ms = (performance.now() - startedAt).toFixed();
  console.log(`${ms.padStart(6)} ms  ${what}: ${ran.map(({ length }) => length).join(' + ')} runs`);
  return ran.flat();
}
