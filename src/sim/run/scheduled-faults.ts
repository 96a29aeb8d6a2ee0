/** The faults that the option `faults` schedules for one seed. */

import type { Fault, FaultStep } from '../faults/fault.ts';
import { drawFaultSteps, isSwarm, type Swarm } from '../faults/swarm.ts';
import { meshOf, type ResolvedSim } from './resolve-sim.ts';

export function stepsOf(sim: ResolvedSim, seed: number): readonly FaultStep[] {
  const { faults } = sim;
  if (faults === null) return [];
  if (isSwarm(faults)) {
    const steps = drawForNodes(sim, faults, seed);
    // A running peer that refuses breaks the assumption of `discover`.
    return steps.filter(({ act }) => sim.discovery === null || act.do !== 'refuse');
  }
  return faults.steps.flatMap(({ when, act }): FaultStep[] => {
    return act.do === 'acquire' || act.do === 'look' ? [] : [{ when, act }];
  });
}

/** A swarm numbers the voters first, but the option `nodes` may have any order. */
function drawForNodes(sim: ResolvedSim, swarm: Swarm, seed: number): readonly FaultStep[] {
  const nodes = sim.nodes.toSorted((one, other) => Number(other.votes) - Number(one.votes));
  const indices = nodes.map((node) => sim.nodes.indexOf(node));
  const indexOf = (host: number): number => indices[host] ?? host;
  return drawFaultSteps(swarm, seed, meshOf({ ...sim, nodes }, seed)).map(({ when, act }) => ({
    when: 'atMs' in when || when.host === null ? when : { ...when, host: indexOf(when.host) },
    act: renumber(act, indexOf),
  }));
}

function renumber(fault: Fault, indexOf: (host: number) => number): Fault {
  if ('host' in fault) return { ...fault, host: indexOf(fault.host) };
  if ('order' in fault) return { ...fault, order: fault.order.map(indexOf) };
  if ('from' in fault) return { ...fault, from: indexOf(fault.from), to: indexOf(fault.to) };
  return 'a' in fault ? { ...fault, a: indexOf(fault.a), b: indexOf(fault.b) } : fault;
}
