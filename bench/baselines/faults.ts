/** The faults to inject. They depend only on the seed, so every approach faces the same ones. */

import type { Sim, SimNode } from '../../src/sim/index.ts';
import { leaseMs } from './ways.ts';

/** Injects a fault on a node. Returns a function that clears the fault. */
export type Fault = (sim: Sim, node: SimNode) => () => unknown;

export const faults: Readonly<Record<string, Fault>> = {
  nothing: () => () => {},
  'slow links'(sim, node) {
    const others = sim.nodes.filter((other) => other !== node);
    const links = others.flatMap(({ id }) => [sim.link(node.id, id), sim.link(id, node.id)]);
    const factor = sim.random.between(20, 200);
    for (const link of links) link.slow(factor);
    return () => sim.heal();
  },
  partitions(sim, node) {
    const side = new Set([node.id, sim.random.pick(sim.nodes).id]);
    return sim.partition([[...side]], { breaks: sim.random.chance(0.5) }).heal;
  },
  crashes(sim, node) {
    node.crash({ network: sim.random.pick(['reset', 'reset, tail lost', 'silent'] as const) });
    return () => node.restart();
  },
  pauses(_, node) {
    node.pause();
    return () => node.resume();
  },
  'clock jumps'(sim, node) {
    node.clock.jump(sim.random.pick([90_000, 2_000, -2_000, -3_600_000]));
    return () => {};
  },
};

/**
 * Repeatedly injects a fault on random nodes. Half of the faults are brief, and the rest last
 * between half a lease and three leases.
 */
export async function repeat(sim: Sim, fault: Fault): Promise<never> {
  const { random } = sim;
  for (;;) {
    await sim.sleep(random.between(leaseMs / 10, leaseMs));
    const [least, most] = random.chance(0.5) ? [10, 100] : [leaseMs / 2, 3 * leaseMs];
    const forMs = random.between(least, most);
    const end = fault(sim, random.pick(sim.nodes));
    await sim.sleep(forMs);
    end();
  }
}
