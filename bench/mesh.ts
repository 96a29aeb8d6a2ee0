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
  /** So many peers without a vote, which then are the clients: 0, unless given. */
  readonly members?: number;
  /** Whether the links are sealed, as between machines without TLS. */
  readonly seals?: boolean;
  /** How the voters are reached; directly, unless given. */
  readonly route?: Route;
  /** Whether each client takes one lock as a check before it is ready; yes, unless given. */
  readonly probes?: boolean;
}

/** The clients are the members, or three of the voters where there are none. */
export async function startMesh(children: Children, spec: MeshSpec): Promise<Running> {
  const { members = 0, route = direct, probes = true } = spec;
  const ports = await freePorts(spec.voters);
  const dialled = await Promise.all(ports.map(route));
  const voters = Object.fromEntries(dialled.map((port, at) => [`v${at}`, port]));
  const voterIds = Object.keys(voters);
  const memberIds = Array.from({ length: members }, (_, at) => `m${at}`);
  const clientIds = members > 0 ? memberIds : voterIds.slice(0, clientProcesses);
  const start = (id: string): Promise<WorkerProcess> => {
    const setup: LockmeshSetup = {
      type: 'lockmesh',
      id,
      voters,
      port: ports[voterIds.indexOf(id)] ?? null,
      members: members > 0,
      probes: probes && clientIds.includes(id),
      seals: spec.seals ?? false,
    };
    return startProcess(setup, children);
  };
  const [clients, others] = await Promise.all([
    Promise.all(clientIds.map(start)),
    Promise.all(voterIds.filter((id) => !clientIds.includes(id)).map(start)),
  ]);
  return { clients, others, services: [] };
}
