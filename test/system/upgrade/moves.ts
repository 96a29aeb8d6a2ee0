/** A fixed voter changes its address in a mesh of two versions, under load (rule 16.3). */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { BuiltRelease } from '../../support/released.ts';
import { Mesh, type Start } from '../processes/mesh.ts';

const callers = 6;
/** How long all voters work together after each restart. */
const workMs = 1_000;

/** a proposes each change, and c moves. Each of them runs each version once. */
export async function requireMoves({ entry }: BuiltRelease): Promise<void> {
  for (const oldVoters of ['bc', 'ab']) {
    const start = (id: string): Start => {
      return oldVoters.includes(id) ? { lockmesh: pathToFileURL(entry).href } : {};
    };
    const plan = { options: { lease: 5_000 }, hasStateFiles: true, isDirect: true, start };
    console.log(await Mesh.run(plan, move));
  }
}

async function move(mesh: Mesh): Promise<void> {
  await mesh.dispatchAll('work', callers);
  const [a, b] = [mesh.accessTo('a').url, mesh.accessTo('b').url];
  const options = { voters: { a, b, c: await mesh.add('c') } };
  const restart = async (id: string): Promise<void> => {
    await mesh.close(id, mesh.lease);
    await mesh.start(id, { options });
    await mesh.dispatch(id, 'work', callers);
    await mesh.converge();
    await sleep(workMs);
  };
  const untilEpochs = (expected: number): Promise<void> => {
    return mesh.until(`all voters are in epoch ${expected}`, async () => {
      const all = await Promise.all(mesh.names.map((id) => mesh.dispatch(id, 'status')));
      return all.every(({ epoch }) => epoch === expected);
    });
  };

  await restart('c');
  await untilEpochs(1);
  await restart('b');
  await restart('a');
  await untilEpochs(1);
  await mesh.finishWork();
  // While a and b list different addresses for c, they accept each other only after a dial.
  const incidents = mesh.record.incidents.filter((what) => !what.endsWith('(wrong-peer)'));
  assert.deepEqual(incidents, []);
}
