/**
 * Checks rule 13.25 against the lists of locks in use. If a peer vanishes while it holds a listed
 * lock, no conflicting claim may be granted until the list expires. A voter may adopt only the
 * listed locks of a vanished peer, and only for the time that the list has left.
 *
 * `stories-of-locks-in-use.ts` checks that the lists match the application's work.
 */

import type { InUseList } from '../../../src/peer/runtime/runtime.ts';
import { vanishedHolderOf } from '../../../src/protocol/model/adoption.ts';
import type { PeerId } from '../../../src/protocol/model/ids.ts';
import { conflicts } from '../../../src/protocol/model/resources.ts';
import { type Claim, type CoreView, isAdopted } from '../mesh-model/core-view.ts';
import type { MeshModel } from '../mesh-model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeClaim } from './wording.ts';

/** A simulated machine's clock may drift by 1% of the longest wait. */
const driftMs = 100;

export class InUse extends Checker {
  /** The valid claims that each peer without a core had when its last core stopped. */
  readonly #left = new Map<PeerId, Set<Claim>>();

  watch(model: MeshModel): void {
    model.begun.push(({ core }) => this.#left.delete(core.peer));
    model.gone.push(({ core, held, process }) => {
      if (process.inUse === undefined) return;
      const valid = [...held].filter((it) => !isAdopted(it) && core.holds(it.asked.claim));
      this.#left.set(core.peer, new Set(valid));
    });
    model.granted.push((claim) => this.#onGranted(claim));
    model.carried.push((claim) => {
      if (isAdopted(claim) && claim.core.steps > 1) this.#onAdopted(claim);
    });
  }

  #onGranted(claim: Claim): void {
    if (this.#left.size === 0) return;
    const { patience, resources: wanted } = claim.asked;
    for (const { holder, resources: listed, waitMs } of listsOf(claim.core)) {
      const claims = this.#left.get(holder);
      for (const old of claims ?? []) {
        const used = old.asked.resources.filter((it) => conflicts([it], wanted));
        if (!used.some(({ name }) => listed.some((it) => it.name === name))) continue;
        if (patience === 'steal' || this.#hasReachedMaxHold(old)) claims?.delete(old);
        else if (waitMs > driftMs)
          this.violate(
            `${describeClaim(claim)}, came ${waitMs} ms too early. The previous holder vanished ` +
              `while it was using the lock: ${describeClaim(old)}`,
          );
      }
    }
  }

  #hasReachedMaxHold({ asked, grant }: Claim): boolean {
    return this.model.world.nowMs + driftMs >= (grant?.atUs ?? 0) / 1_000 + asked.maxHoldMs;
  }

  #onAdopted(claim: Claim): void {
    const fault = this.#faultOfAdoption(claim);
    if (fault !== null) this.violate(`${describeClaim(claim)}, was adopted, but ${fault}`);
  }

  #faultOfAdoption({ asked, core }: Claim): string | null {
    const holder = vanishedHolderOf(asked.resources);
    const list = listsOf(core).find((it) => it.holder === holder);
    const [resource] = asked.resources;
    if (list === undefined || !this.#left.has(list.holder)) return `${holder} has not vanished`;
    if (!list.resources.some(({ name, mode }) => name === resource?.name && mode === resource.mode))
      return `${holder} has not listed it`;
    const extraMs = asked.maxHoldMs - list.waitMs;
    return extraMs > 1 ? `its wait was wrongly extended by ${extraMs} ms` : null;
  }
}

function listsOf({ process }: CoreView): readonly InUseList[] {
  return process.inUseLists?.read(new Set()) ?? [];
}
