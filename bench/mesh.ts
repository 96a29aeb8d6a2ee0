/**
 * Starts the peers of a mesh, each in a process of its own.
 */

import type { Children } from './children.ts';
import type { LockmeshSetup } from './clients/setup.ts';
import { direct, freePorts, type Route } from './ports.ts';
import type { Running } from './running.ts';
import { startProcess, type WorkerProcess } from './worker-process.ts';

/** How many processes take locks, of any system. */
export const clientProcesses = 3;

export interface MeshSpec {
  readonly voters: number;
  /** Whether the links are sealed, as between machines without TLS. */
  readonly seals?: boolean;
  /** How the voters are reached; directly, unless given. */
  readonly route?: Route;
  /** Whether each client takes one lock as a check before it is ready; yes, unless given. */
  readonly probes?: boolean;
}

/** The first three voters are the clients. */
export async function startMesh(children: Children, spec: MeshSpec): Promise<Running> {
  const { route = direct, probes = true } = spec;
  const ports = await freePorts(spec.voters);
  const dialled = await Promise.all(ports.map(route));
  const voters = Object.fromEntries(dialled.map((port, at) => [`v${at}`, port]));
  const start = (port: number, at: number): Promise<WorkerProcess> => {
    const setup: LockmeshSetup = {
      type: 'lockmesh',
      id: `v${at}`,
      voters,
      port,
      probes: probes && at < clientProcesses,
      seals: spec.seals ?? false,
    };
    return startProcess(setup, children);
  };
  const peers = await Promise.all(ports.map(start));
  const clients = peers.slice(0, clientProcesses);
  return { clients, others: peers.slice(clientProcesses), services: [] };
}
