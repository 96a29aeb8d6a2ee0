/** A founder carries only the valid locks of its previous core, and changes none (rule 13.17). */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Claim, CoreView } from '../model/core-view.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeClaim, describeNames } from './wording.ts';

export class Carry extends Checker {
  /** The claims that the last core of each process had at its end. */
  readonly #left = new WeakMap<CoreView['process'], Map<ClaimId, Claim>>();

  watch(model: MeshModel): void {
    model.gone.push(({ claims, process, steppedUs }) => {
      // Each step ends the invalid claims. The check `lost-is-final` sees to that.
      this.#left.set(process, new Map(steppedUs === model.world.kernel.nowUs ? claims : []));
    });
    model.carried.push((claim) => {
      const fault = faultOf(claim, this.#left.get(claim.core.process)?.get(claim.asked.claim));
      if (fault !== null) this.violate(`${describeClaim(claim)}, is carried, but ${fault}`);
    });
  }
}

function faultOf(claim: Claim, old: Claim | undefined): string | null {
  const { start, steps } = claim.core;
  if (!start.options.discovery?.isFounder || steps > 1) return 'not in the first step of a founder';
  if (old?.state !== 'held') return 'the previous core did not hold it';
  if (termsOf(claim) !== termsOf(old)) return `it was ${termsOf(old)}`;
  const gainMs = endOf(claim) - endOf(old);
  return gainMs > 0 ? `its maxHold ends ${gainMs} ms later` : null;
}

function termsOf({ asked, grant }: Claim): string {
  return `on ${describeNames(asked.resources)}, token ${grant?.token}, value ${asked.value}`;
}

function endOf({ asked, grant }: Claim): number {
  return (grant?.time.now ?? 0) + asked.maxHoldMs;
}
