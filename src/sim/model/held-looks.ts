/**
 * Chooses the held claims whose validity is checked after a step. If a core holds few, all are
 * checked. If it holds many, the new claims and a rotating sample are checked. All are checked four
 * times per lease, and whenever the lease of one expires.
 */

import type { WatchedCore } from '../../peer/runtime/runtime.ts';
import type { ClaimId } from '../../protocol/model/ids.ts';

/** The fields of a claim that this file uses. */
interface Looked {
  readonly asked: { readonly claim: ClaimId };
  validForMs: number;
  overdueMs: number;
}

/** The fields of a core that this file uses. */
interface Holder<Claim> {
  readonly core: WatchedCore;
  readonly held: ReadonlySet<Claim>;
  readonly leaseMs: number;
  readonly mesh: { readonly leaseMs: number };
}

/** Up to this number of held claims, all are checked after each step. */
const fewMax = 64;

const nothing: readonly never[] = Object.freeze([]);

export class HeldLooks<Claim extends Looked> {
  readonly #core: Holder<Claim>;
  /** The claims that were checked after the previous step. Their `overdueMs` is current. */
  before: Iterable<Claim> = nothing;
  /** The claims that were checked after the present step. Their `validForMs` is current. */
  after: Iterable<Claim> = nothing;
  #granted: Claim[] = [];
  /** The position of the rotating sample. */
  #turn: Iterator<Claim> | null = null;
  /** When all claims are checked next, on the lease clock. */
  #allDueMs = Number.NEGATIVE_INFINITY;

  constructor(core: Holder<Claim>) {
    this.#core = core;
  }

  /** Begins a step, `ms` after the previous step on the lease clock. */
  pass(ms: number): void {
    this.before = this.after;
    for (const claim of this.before) claim.overdueMs = ms - claim.validForMs;
  }

  /** Adds a claim that the present step grants. */
  add(claim: Claim): void {
    if (this.#core.held.size > fewMax) this.#granted.push(claim);
  }

  /** Makes the next `look` check all claims. */
  lookAtAll(): void {
    this.#allDueMs = Number.NEGATIVE_INFINITY;
  }

  /** Reads the validity of the chosen claims at the end of a step. */
  look(): void {
    const { core, held } = this.#core;
    this.after = held.size === 0 ? nothing : this.#next();
    for (const claim of this.after) claim.validForMs = core.validForMs(claim.asked.claim);
  }

  #next(): Iterable<Claim> {
    const { held, leaseMs, mesh } = this.#core;
    const granted = this.#granted;
    if (granted.length > 0) this.#granted = [];
    // This set is live. Claims that the next step adds to it have no earlier check.
    if (held.size <= fewMax) return held;
    if (leaseMs >= this.#allDueMs) {
      this.#allDueMs = leaseMs + mesh.leaseMs / 4;
      return held;
    }
    const some = granted.filter((claim) => held.has(claim));
    for (let count = 0; count < fewMax; count += 1) {
      this.#turn ??= held.values();
      const { done, value } = this.#turn.next();
      if (done === true) this.#turn = null;
      else some.push(value);
    }
    return some;
  }
}
