/** All waiting and held claims by name and mode, to find conflicts quickly. */

import type { Mode, Resource } from '../../protocol/model/message.ts';
import { sharedOnly } from '../../protocol/model/resources.ts';
import type { Claim } from './core-view.ts';

/** Each set is in the order in which its claims were made, or granted. */
type ByState = { readonly [State in Claim['state']]: Set<Claim> };

interface OnName {
  readonly exclusive: ByState;
  readonly shared: ByState;
  /** How many claims were made since the name last had none. */
  asked: number;
}

export class ClaimIndex {
  /** Only the names that have claims. */
  readonly #names = new Map<string, OnName>();

  add(claim: Claim): void {
    for (const { name, mode } of claim.asked.resources) {
      let on = this.#names.get(name);
      if (on === undefined) {
        on = { exclusive: noClaims(), shared: noClaims(), asked: 0 };
        this.#names.set(name, on);
      }
      on.asked += 1;
      on[mode][claim.state].add(claim);
    }
  }

  /** Counts the ended claims on these names, since each name last had no claim. */
  endedOn(resources: readonly Resource[]): number {
    let ended = 0;
    for (const { name } of resources) {
      const on = this.#names.get(name);
      if (on !== undefined) ended += on.asked - openOn(on);
    }
    return ended;
  }

  /** Moves a claim from the waiters to the holders. */
  grant(claim: Claim): void {
    for (const { name, mode } of claim.asked.resources) {
      const on = this.#names.get(name)?.[mode];
      on?.waiting.delete(claim);
      on?.held.add(claim);
    }
  }

  /** Downgrades a claim. Returns the claim, or `null` if it is not held. */
  share(claim: Claim | undefined): Claim | null {
    if (claim?.state !== 'held') return null;
    for (const { name, mode } of claim.asked.resources) {
      const on = this.#names.get(name);
      if (mode === 'shared' || on === undefined) continue;
      on.exclusive.held.delete(claim);
      on.shared.held.add(claim);
    }
    claim.asked = { ...claim.asked, resources: sharedOnly(claim.asked.resources) };
    return claim;
  }

  remove(claim: Claim): void {
    for (const { name, mode } of claim.asked.resources) {
      const on = this.#names.get(name);
      if (on === undefined) continue;
      on[mode][claim.state].delete(claim);
      if (openOn(on) === 0) this.#names.delete(name);
    }
  }

  /** Counts the claims made on the names of an open claim, since each name last had no claim. */
  askedOnNamesOf({ asked }: Claim): number {
    let count = 0;
    for (const { name } of asked.resources) count += this.#names.get(name)?.asked ?? 0;
    return count;
  }

  /** Yields each claim in `state` that conflicts with `claim`, once. Skips ended processes. */
  *rivals(claim: Claim, state: Claim['state']): IterableIterator<Claim> {
    const { resources } = claim.asked;
    const known = resources.length > 1 ? new Set<Claim>() : null;
    for (const { name, mode } of resources) {
      for (const rivals of this.#against(name, mode)) {
        for (const other of rivals[state]) {
          if (other === claim || !other.core.process.isAlive || known?.has(other)) continue;
          known?.add(other);
          yield other;
        }
      }
    }
  }

  /** Yields the older waiting claims of the same core that conflict with `claim`. */
  *olderWaiting(claim: Claim): IterableIterator<Claim> {
    for (const { name, mode } of claim.asked.resources) {
      for (const { waiting } of this.#against(name, mode)) {
        for (const other of waiting) {
          if (other === claim || other.core !== claim.core) continue;
          // The claims of one core are in order, so all further ones are younger.
          if (other.askedIn > claim.askedIn) break;
          yield other;
        }
      }
    }
  }

  /** Whether another claim of a running process shares one of the names. */
  isShared(claim: Claim): boolean {
    for (const { name, mode } of claim.asked.resources) {
      if (mode !== 'shared') continue;
      for (const other of this.#names.get(name)?.shared.held ?? noHolders) {
        if (other !== claim && other.core.process.isAlive) return true;
      }
    }
    return false;
  }

  /** The claims on `name` that conflict with `mode`. */
  #against(name: string, mode: Mode): readonly ByState[] {
    const on = this.#names.get(name);
    if (on === undefined) return none;
    return mode === 'shared' ? [on.exclusive] : [on.exclusive, on.shared];
  }
}

const noHolders: ReadonlySet<Claim> = new Set();
const none: readonly ByState[] = Object.freeze([]);

function noClaims(): ByState {
  return { waiting: new Set(), held: new Set() };
}

function openOn({ exclusive, shared }: OnName): number {
  const { waiting, held } = exclusive;
  return waiting.size + held.size + shared.waiting.size + shared.held.size;
}

/** Yields the waiting alternatives of a claim. They end when the claim is granted. */
export function* othersThan({ asked, core }: Claim): IterableIterator<Claim> {
  for (const id of asked.alternatives ?? []) {
    const other = core.claims.get(id);
    if (other?.state === 'waiting' && id !== asked.claim) yield other;
  }
}
