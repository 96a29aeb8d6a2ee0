/** The plans of `simPlan`. */

import { drawMesh } from './draw-mesh.ts';
import { type DrawOptions, requireDrawOptions, strategies } from './draw-options.ts';
import { type Operation, type Plan, type PlanMesh, type PlanStep, planVersion } from './plan.ts';
import { Stream } from './random.ts';
import { drawFaultSteps, swarm } from './sim-swarm.ts';

/** For how many leases the steps of a plan begin. */
const leases = 6;

/** @throws `TypeError` for invalid options */
export function drawPlan(seed: number, options: DrawOptions): Plan {
  requireDrawOptions(options);
  const { faults: kinds = swarm().kinds, hasClients = true, strategy: name } = options;
  const mesh = drawMesh(seed, options);
  const forMs = leases * mesh.leaseMs;
  const strategy = name && strategies[name];
  const faults = strategy === null ? [] : drawFaultSteps({ forMs, kinds, strategy }, seed, mesh);
  const steps = [...(hasClients ? drawClaims(seed, mesh) : []), ...faults];
  return { version: planVersion, seed, mesh, healAtMs: forMs, steps };
}

function drawClaims(seed: number, { clocks, leaseMs }: PlanMesh): readonly PlanStep[] {
  const chance = Stream.of(seed, 'plan/claims');
  return Array.from({ length: chance.between(4, 20) }, () => {
    const act: Operation = {
      do: 'acquire',
      host: chance.below(clocks.length),
      names: [chance.pick(['x', 'x', 'y'])],
      mode: chance.chance(0.3) ? 'shared' : 'exclusive',
      patience: chance.chance(0.3) ? 'try' : 'wait',
      holdMs: chance.below(leaseMs),
      ...{ timeoutMs: 0, giveUpMs: 0, maxHoldMs: 0, lingerMs: 0 },
    };
    return { when: { atMs: chance.below(leases * leaseMs) }, act };
  });
}
