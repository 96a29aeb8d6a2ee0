/** Reaches the parts of a simulation that its public API does not expose. */

import assert from 'node:assert/strict';
import { peerParts } from '../../src/peer/peer-parts.ts';
import type { NodeSizes } from '../../src/protocol/node.ts';
import type { Sim, SimNode, SimNodeName } from '../../src/sim/index.ts';
import { runStateOfSim } from '../../src/sim/scenario/sim.ts';
import { hostOfNode } from '../../src/sim/scenario/sim-node.ts';
import type { RunState } from '../../src/sim/state/run-state.ts';

export function runStateOf(sim: Sim): RunState {
  return runStateOfSim.get(sim) ?? assert.fail('The simulation has no run state');
}

/** Returns counts of the items that a node's peer keeps in memory. */
export function sizesOf(node: SimNode): NodeSizes {
  const peer = hostOfNode.get(node)?.peer ?? assert.fail(`Node ${node.id} is down`);
  return peerParts.get(peer)?.core.driver.sizes ?? assert.fail(`Node ${node.id} has no core`);
}

/**
 * Heals the faults on the given nodes and on the links between them, to test that a quorum is
 * enough to make progress.
 *
 * Partitions, crashes and pauses that affect other nodes last until `sim.heal()`. Until then, a new
 * partition, crash or pause throws an error, but `link.hold()` and `deployment.isolate()` work.
 */
export function healOnly(sim: Sim, nodes: readonly SimNodeName[]): void {
  const { faults, faultSchedule, hosts, registeredFaults } = runStateOf(sim);
  const names = nodes.map((which) => sim.node(which).id);
  faultSchedule.stop();
  faults.freeze();
  // `healWithin` resets these links, so their faults must not be undone a second time.
  for (const [undo, link] of registeredFaults) {
    if (link && names.includes(link.from) && names.includes(link.to)) registeredFaults.delete(undo);
  }
  faults.healWithin(hosts.filter(({ name }) => names.includes(name)));
}
