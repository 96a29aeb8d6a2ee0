/**
 * Identical instances that form a mesh by `discover`, each in a process of its own.
 */

import { join } from 'node:path';
import { until } from '../../test/support/until.ts';
import type { Children } from '../children.ts';
import { clockMs } from '../clock.ts';
import { freePorts } from '../ports.ts';
import type { Running } from '../running.ts';
import { startProcess, type WorkerProcess } from '../worker-process.ts';

const settledWithinMs = 120_000;

export interface InstancesSpec {
  readonly count: number;
  /** Socket files in a folder, or a function that lists ports of loopback. */
  readonly source: 'folder' | 'ports';
  readonly leaseMs: number;
}

export interface Formed {
  readonly voters: readonly WorkerProcess[];
  readonly members: readonly WorkerProcess[];
  /** From the order to create the peers until the last one is ready. */
  readonly readyMs: number;
}

/** The processes run, but have no peer yet. */
export async function startInstances(
  children: Children,
  { count, source, leaseMs }: InstancesSpec,
  nodeFlags: readonly string[] = [],
): Promise<readonly WorkerProcess[]> {
  const ports = source === 'ports' ? await freePorts(count) : [];
  const starts = Array.from({ length: count }, (_, at) => {
    const port = ports[at];
    const own = port === undefined ? join(children.folder, 'mesh') : { port, ports };
    return startProcess({ type: 'discover', source: own, leaseMs }, children, nodeFlags);
  });
  return Promise.all(starts);
}

/** Returns once all instances know all voters. A mesh can be ready with fewer. */
export async function formMesh(instances: readonly WorkerProcess[]): Promise<Formed> {
  const voterCount = instances.length < 3 ? 1 : 3;
  const startedMs = clockMs();
  const joinedMs = await Promise.all(instances.map((each) => each.call('join', null)));
  let voters: readonly WorkerProcess[] = [];
  const hasSettled = async (): Promise<boolean> => {
    const places = await Promise.all(instances.map((each) => each.call('place', null)));
    voters = instances.filter((_, at) => places[at]?.votes);
    return places.every((place) => place.isSettled && place.voters === voterCount);
  };
  await until('the mesh has all its voters', hasSettled, settledWithinMs);
  const members = instances.filter((each) => !voters.includes(each));
  return { voters, members, readyMs: Math.max(...joinedMs) - startedMs };
}

/** The first of `clients` is the one that is measured. */
export function runningOf(...clients: readonly (readonly WorkerProcess[])[]): Running {
  return { clients: clients.flat(), others: [], services: [] };
}
