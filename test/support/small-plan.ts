/** A minimal plan, for faults that a scenario cannot inject through the simulator's methods. */

import type { FaultStep } from '../../src/sim/faults/fault.ts';

/** Three voters, and these steps. */
export function smallPlan(steps: readonly FaultStep[] = []) {
  return { version: 2, mesh: { voters: 3, members: 0 }, steps };
}
