/**
 * The menu of a run: the fault variants that it may draw, with their weights. Each run omits some
 * kinds, which finds more bugs than mixing all of them (swarm testing: Groce et al., 2012).
 */

import { type Stream, type Weighted, weighted } from '../world/random.ts';
import type { Fault, FaultKind } from './fault.ts';
import { type FaultVariant, faultCatalogue, nonPartitioningKinds } from './fault-catalogue.ts';
import type { FaultSampler, Target } from './fault-sampler.ts';

/** Maximum number of draws to find a fault that applies to the mesh. */
const triesMax = 6;

export class Menu {
  readonly #items: readonly Weighted<FaultVariant>[];

  constructor(items: readonly Weighted<FaultVariant>[]) {
    this.#items = items;
  }

  /** Draws a menu of the allowed kinds. Each variant is omitted from about half of all runs. */
  static drawn(random: Stream, allowed: ReadonlySet<FaultKind>): Menu {
    // Peers reliably refuse a duplicate id only if no fault partitions the mesh (section 1).
    const isNonPartitioning = random.chance(0.06);
    const items = faultCatalogue.map((variant): Weighted<FaultVariant> => {
      const weight = random.chance(isNonPartitioning ? 0.8 : 0.5) ? random.between(1, 100) : 0;
      const isLeftOut = isNonPartitioning
        ? !nonPartitioningKinds.has(variant.kind)
        : variant.kind === 'duplicate';
      return [isLeftOut || !allowed.has(variant.kind) ? 0 : weight, variant];
    });
    return new Menu(items.filter(([weight]) => weight > 0));
  }

  /** Returns a menu of all allowed variants, with equal weights. */
  static of(allowed: ReadonlySet<FaultKind>): Menu {
    const items = faultCatalogue.filter(({ kind }) => allowed.has(kind));
    return new Menu(items.map((variant) => [1, variant]));
  }

  only(kinds: ReadonlySet<FaultKind>): Menu {
    return new Menu(this.#items.filter(([, { kind }]) => kinds.has(kind)));
  }

  /** Draws a fault for `target`, or returns `null` if no applicable fault was drawn. */
  fault(sampler: FaultSampler, target: Target = sampler.target()): Fault | null {
    if (this.#items.length === 0) return null;
    for (let tries = 0; tries < triesMax; tries += 1) {
      const fault = weighted(sampler.random, this.#items).draw(sampler, target);
      if (fault !== null) return fault;
    }
    return null;
  }
}
