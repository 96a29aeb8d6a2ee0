/**
 * A lock is stolen only if there is a stealing claim. That claim must not have been granted and
 * ended before the lock's grant. The holder loses the lock in the step in which it receives REVOKE
 * (rule 8.8).
 */

import type { Message } from '../../protocol/model/message.ts';
import type { Lost } from '../../protocol/model/output.ts';
import type { Claim, CoreView } from '../model/core-view.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeClaim } from './wording.ts';

/** The stealing claims on one name. */
interface StealingClaims {
  readonly open: Set<Claim>;
  /** Whether a stealing claim has ended without a grant. Voters may learn of its end late. */
  hasFailed: boolean;
  /** When a granted stealing claim last ended, counted in grants. */
  overAt: number;
}

export class Stealing extends Checker {
  readonly #stealing = new Map<string, StealingClaims>();
  /** When each round was first granted, counted in grants. */
  readonly #grantedAt = new WeakMap<Claim, number>();
  #grants = 0;
  /** The held claims that received REVOKE in this step. */
  readonly #revoked = new Set<Claim>();

  watch(model: MeshModel): void {
    model.asked.push((claim) => this.#onAsked(claim));
    model.granted.push((claim) => this.#onGranted(claim));
    model.lost.push((claim, lost) => this.#onLost(claim, lost));
    model.failed.push((claim) => this.#onOver(claim));
    model.released.push((claim) => this.#onOver(claim));
    model.gone.push(({ claims }) => {
      for (const claim of claims.values()) this.#onOver(claim);
    });
    model.received.push((core, _link, message) => this.#onReceived(core, message));
    model.stepped.push((core) => {
      if (this.#revoked.size > 0) this.#onStepped(core);
    });
  }

  #onAsked(claim: Claim): void {
    if (claim.asked.patience !== 'steal') return;
    for (const { name } of claim.asked.resources) {
      const stealing = this.#stealing.get(name) ?? { open: new Set(), hasFailed: false, overAt: 0 };
      this.#stealing.set(name, stealing);
      stealing.open.add(claim);
    }
  }

  #onGranted(claim: Claim): void {
    this.#grants += 1;
    const before = claim.before === null ? undefined : this.#grantedAt.get(claim.before);
    this.#grantedAt.set(claim, before ?? this.#grants);
  }

  #onOver(claim: Claim): void {
    if (claim.asked.patience !== 'steal') return;
    for (const { name } of claim.asked.resources) {
      const stealing = this.#stealing.get(name);
      if (stealing?.open.delete(claim) !== true) continue;
      if (claim.state === 'waiting') stealing.hasFailed = true;
      else stealing.overAt = this.#grants;
    }
  }

  #onLost(claim: Claim, { reason }: Lost): void {
    this.#onOver(claim);
    if (reason !== 'stolen') return;
    const grantedAt = this.#grantedAt.get(claim) ?? 0;
    const isStolen = claim.asked.resources.some(({ name }) => {
      const stealing = this.#stealing.get(name);
      if (stealing === undefined) return false;
      return stealing.open.size > 0 || stealing.hasFailed || stealing.overAt >= grantedAt;
    });
    if (!isStolen) this.violate(`${describeClaim(claim)}, is lost as stolen, but no claim steals`);
  }

  #onReceived(core: CoreView, message: Message): void {
    if (message.type !== 'revoke' || !core.mesh.allowSteal) return;
    const claim = core.byNumber.get(message.round);
    const token = claim?.grant?.token;
    if (claim?.state !== 'held' || token === undefined) return;
    // A round with several tokens may have greater ones than its grant (rules 5.9, 8.1).
    if (claim.asked.lingerMs > 0 || message.token <= token) return;
    if (core.votes.registered(message.round, message.token).length === 0) this.#revoked.add(claim);
  }

  #onStepped(core: CoreView): void {
    for (const claim of this.#revoked) {
      if (core.held.has(claim)) this.violate(`${describeClaim(claim)}, is stolen, but still held`);
    }
    this.#revoked.clear();
  }
}
