/** A peer of a release and a current peer share a semaphore. */

import assert from 'node:assert/strict';
import type { Mesh } from '../processes/mesh.ts';

/** A release allows at most 32 permits. */
const [few, many] = [8, 40];

export async function requireSemaphore(mesh: Mesh, old: string, today: string): Promise<void> {
  const take = (name: string, count: number, permits = few): Promise<number[]> => {
    return mesh.tell(name, 'takePermits', count, permits);
  };
  const requireFull = async (slots: readonly number[]): Promise<void> => {
    assert.deepEqual(slots.toSorted(byValue), [...slots.keys()]);
    for (const name of [old, today]) {
      assert(!(await mesh.tell(name, 'hasFreePermit', few)), `${name} gets one permit too many`);
    }
  };
  /** The calls of `taker` wait until `giver` releases its permits. */
  const handOver = async (giver: string, taker: string, count: number): Promise<number[]> => {
    const taken = take(taker, count);
    await mesh.tell(taker, 'query');
    await mesh.tell(giver, 'releasePermits');
    return taken;
  };
  const [ofOld, ofToday] = await Promise.all([take(old, 3), take(today, few - 3)]);
  await requireFull([...ofOld, ...ofToday]);
  ofOld.push(...(await handOver(today, old, few - 3)));
  await requireFull(ofOld);
  const above = await take(today, many - few, many);
  await requireFull([...ofOld, ...above]);
  await requireFull([...above, ...(await handOver(old, today, few))]);
  await mesh.tell(today, 'releasePermits');
}

function byValue(one: number, other: number): number {
  return one - other;
}
