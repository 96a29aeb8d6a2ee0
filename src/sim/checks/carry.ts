/**
 * A core carries only the valid locks of the previous core, and changes none. No mesh opens while a
 * lock is valid, unless its founder has received that lock (rule 13.17).
 */

import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Claim, CoreView } from '../model/core-view.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeClaim, describeCore, describeNames } from './wording.ts';

export class Carry extends Checker {
  /** The claims that the last core of each process had at its end. */
  readonly #left = new WeakMap<CoreView['process'], Map<ClaimId, Claim>>();
  /** The cores that have carried locks, and have had no quorum since. */
  readonly #carriers = new Set<CoreView>();
  /** The committed rounds that each founder has received before it opens, as peer and token. */
  readonly #gathered = new Map<CoreView, Set<string>>();

  watch(model: MeshModel): void {
    this.#watchClaims(model);
    this.#watchOpenings(model);
  }

  #watchOpenings(model: MeshModel): void {
    model.begun.push((core) => {
      if (core.start.options.discovery?.gathers) this.#gathered.set(core, new Set());
    });
    model.carried.push(({ core }) => this.#carriers.add(core));
    model.received.push((core, { peer }, message) => {
      if (message.type !== 'prepare' || !message.committed) return;
      this.#gathered.get(core)?.add(`${peer} ${message.token}`);
    });
    const forget = (core: CoreView): void => {
      this.#carriers.delete(core);
      this.#gathered.delete(core);
    };
    model.gone.push(forget);
    model.emitted.push((core, { type }) => {
      if (type !== 'quorum') return;
      const gathered = this.#gathered.get(core);
      forget(core);
      if (gathered !== undefined) this.#checkOpening(core, gathered);
    });
  }

  /** The check `one-mesh` sees to the locks that are still in their old mesh. */
  #checkOpening(founder: CoreView, gathered: ReadonlySet<string>): void {
    for (const { core, held } of this.#carriers) {
      for (const claim of held) {
        const isKnown = gathered.has(`${core.peer} ${claim.grant?.token}`);
        if (isKnown || !core.holds(claim.asked.claim)) continue;
        this.violate(`${describeCore(founder)} opens its mesh without ${describeClaim(claim)}`);
      }
    }
  }

  #watchClaims(model: MeshModel): void {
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
  if (claim.core.steps > 1) return 'not in the first step of a core';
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
