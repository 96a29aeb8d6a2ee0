/**
 * The campaign as the runner of planted bugs sees it.
 */

import { drawPlan } from '../../src/sim/draw-plan.ts';
import { runPlan } from '../../src/sim/run-plan.ts';

/** Runs one seed. Returns the first check that fails, or `null` if all pass. */
export async function failureOf(seed: number): Promise<{ check: string; message: string } | null> {
  const { failure } = await runPlan(drawPlan(seed));
  return failure;
}
