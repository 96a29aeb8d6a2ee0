/** Lets simulated nodes change their configuration through proposals (protocol section 12). */

import { MeshPeer } from '../../src/peer/mesh-peer.ts';
import type { Machine } from '../../src/sim/world/machine.ts';
import { Process } from '../../src/sim/world/process.ts';
import type { World } from '../../src/sim/world/world.ts';

const proposingMachines = new WeakSet<Machine>();

/**
 * Makes the nodes of a world change the configuration only through `proposeChange`. Members also
 * listen, so that they can become voters. Call it before any peer starts, and never restart a node.
 */
export function useProposals(world: World): void {
  for (const host of world.hosts.values()) {
    host.options = { ...host.options, listen: { port: 7400 } };
    proposingMachines.add(host.machine);
  }
}

const { open } = MeshPeer;
MeshPeer.open = (options, runtime, ...rest) => {
  const proposes = runtime instanceof Process && proposingMachines.has(runtime.machine);
  return open(proposes ? { ...options, hasFixedIds: false } : options, runtime, ...rest);
};
