/** A swarm that also starts extra peers, which `swarm()` never does. */

import { registerSwarm } from '../../src/sim/faults/swarm.ts';
import { type FaultKind, type Swarm, type SwarmOptions, swarm } from '../../src/sim/index.ts';

const guestKinds: readonly FaultKind[] = ['duplicate', 'join', 'misfit'];

/**
 * Like `swarm()`, but the run may also start these peers. It needs fixed voters.
 *
 * - A peer that uses the same id as one of the nodes.
 * - A peer with different mesh-wide options.
 * - A member that joins, acquires a lock named `x`, and leaves, if the mesh already has members.
 */
export function guestSwarm(options: SwarmOptions = {}): Swarm {
  const plain = swarm(options);
  // The public type omits these kinds, but the fault generator draws every `FaultKind`.
  const kinds = [...plain.kinds, ...guestKinds] as Swarm['kinds'];
  return registerSwarm({ ...plain, kinds });
}
