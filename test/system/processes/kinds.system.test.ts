/** All kinds of call at once, in a mesh without faults. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'vitest';
import { requireSingleFires } from './fires.ts';
import { Mesh } from './mesh.ts';
import { chooseSeed } from './settings.ts';

const seed = chooseSeed();
const heapGrowthMax = 20_000_000;

test(`3 processes with 45 callers each lose no lock, link or memory (SEED=${seed})`, async () => {
  await Mesh.run({ isDirect: true, options: { lease: 10_000 }, seed }, async (mesh) => {
    const workHalf = async (): Promise<number> => {
      await mesh.dispatchAll('work', 45);
      await sleep(2_000);
      await mesh.dispatchAll('burst', 200);
      await mesh.finishWork();
      return Math.max(...(await mesh.dispatchAll('heap')));
    };
    const heap = await workHalf();
    const growth = (await workHalf()) - heap;
    mesh.record.printCalls();
    assert(growth < heapGrowthMax, `The heap grew by ${growth} bytes`);
    assert.deepEqual(mesh.record.incidents, []);
    requireSingleFires(mesh);
  });
});
