/** A fast-check arbitrary that generates and shrinks plans. */

import type { Arbitrary, Random, Stream, Value } from 'fast-check';
import * as fc from 'fast-check';
import { requireFastCheck } from '../input/fast-check-version.ts';
import { type DrawOptions, drawPlan } from './draw-plan.ts';
import { parsePlan } from './parse-plan.ts';
import type { Plan } from './plan.ts';

/**
 * Generates plans, each with a mesh, some claims, and the faults of a swarm. A failing plan shrinks
 * to fewer steps.
 *
 * @deprecated Use `runSim` with `faults: swarm()` and `seeds`. It shrinks failures automatically.
 * @throws `TypeError` for invalid options
 */
export function simPlan(options: DrawOptions = {}): Arbitrary<Plan> {
  requireFastCheck(fc.__version);
  drawPlan(0, options);
  return new PlanArbitrary(options);
}

class PlanArbitrary extends fc.Arbitrary<Plan> {
  readonly #options: DrawOptions;

  constructor(options: DrawOptions) {
    super();
    this.#options = options;
  }

  override generate(random: Random): Value<Plan> {
    return new fc.Value(drawPlan(random.nextInt(0, 0x7fff_ffff), this.#options), undefined);
  }

  override canShrinkWithoutContext(value: unknown): value is Plan {
    try {
      parsePlan(value);
      return true;
    } catch {
      return false;
    }
  }

  override shrink(plan: Plan): Stream<Value<Plan>> {
    // fast-check 5 replaces `Stream` with native iterators, which have `map` since Node 22.
    const places = plan.steps.keys();
    const stream = 'Stream' in fc ? new fc.Stream(places) : (places as unknown as Stream<number>);
    return stream.map((at) => {
      return new fc.Value({ ...plan, steps: plan.steps.toSpliced(at, 1) }, undefined);
    });
  }
}
