/** A minimal plan, for faults that a scenario cannot inject through the simulator's methods. */

import type { FaultStep } from '../../src/sim/faults/fault.ts';

interface SmallPlan {
  readonly version: number;
  readonly mesh: { readonly voters: number; readonly members: number };
  readonly steps: readonly FaultStep[];
}

/** Three voters, and these steps. */
export function smallPlan(steps: readonly FaultStep[] = []): SmallPlan {
  return { version: 2, mesh: { voters: 3, members: 0 }, steps };
}
