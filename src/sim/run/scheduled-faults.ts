/** The faults that the option `faults` schedules for one seed. */

import type { FaultStep } from '../faults/fault.ts';
import { drawFaultSteps, isSwarm } from '../faults/swarm.ts';
import { meshOf, type ResolvedSim } from './resolve-sim.ts';

export function stepsOf(sim: ResolvedSim, seed: number): readonly FaultStep[] {
  const { faults } = sim;
  if (faults === null) return [];
  if (isSwarm(faults)) {
    const steps = drawFaultSteps(faults, seed, meshOf(sim, seed));
    // A running peer that refuses breaks the assumption of `discover`.
    return steps.filter(({ act }) => sim.discovery === null || act.do !== 'refuse');
  }
  return faults.steps.flatMap(({ when, act }): FaultStep[] => {
    return act.do === 'acquire' || act.do === 'look' ? [] : [{ when, act }];
  });
}
