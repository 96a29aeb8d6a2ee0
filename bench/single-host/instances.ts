/** Forms a mesh of three processes in single-host mode. */

import { until } from '../../test/support/until.ts';
import type { Children } from '../children.ts';
import type { DiscoverSetup } from '../clients/setup.ts';
import { startProcess, type WorkerProcess } from '../worker-process.ts';

const settledWithinMs = 120_000;

/** Resolves to one of the processes once all three vote. A mesh can be ready with fewer voters. */
export async function formMesh(setup: DiscoverSetup, children: Children): Promise<WorkerProcess> {
  const start = () => startProcess(setup, children);
  const instances = await Promise.all([start(), start(), start()]);
  await Promise.all(instances.map((each) => each.call('join', null)));
  const hasSettled = async (): Promise<boolean> => {
    const places = await Promise.all(instances.map((each) => each.call('place', null)));
    return places.every((place) => place.isSettled && place.voters === instances.length);
  };
  await until('the mesh has all its voters', hasSettled, settledWithinMs);
  return instances[0];
}
