/**
 * A holder that reads `contended` is notified in the step in which its peer learns of contention.
 * The peer asks its voters for that news at the end of the turn (rule 8.6).
 */

import type { ClaimId, RoundNumber } from '../../protocol/model/ids.ts';
import { conflicts } from '../../protocol/model/resources.ts';
import type { Claim, CoreView, LinkView } from '../model/core-view.ts';
import { mayLinger } from '../model/kept-round.ts';
import { decidesOn } from '../model/mesh-facts.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import type { SeenStep } from '../world/world.ts';
import { Checker, hasSentAll } from './checker.ts';
import { describeClaim } from './wording.ts';

interface Holders {
  /** The rounds that a voter has reported as contended. */
  readonly contended: Set<RoundNumber>;
  /** The watching claims that block a waiting claim of the same peer. */
  readonly wanted: WeakSet<Claim>;
  /** The claims that watch `contended` and await the news, each with the links still to ask. */
  readonly asking: Map<Claim, Set<LinkView>>;
}

export class ContendedSignal extends Checker {
  readonly #holders = new WeakMap<CoreView, Holders>();

  watch(model: MeshModel): void {
    model.received.push((core, _link, message) => {
      if (message.type !== 'contended') return;
      if (core.byNumber.has(message.round)) this.#of(core).contended.add(message.round);
    });
    model.asked.push((claim) => this.#onAsked(claim));
    model.shared.push((claim) => this.#onShared(claim));
    model.sent.push((core, link, message) => {
      if (message.type !== 'prepare' || !message.committed || !message.lingers) return;
      const claim = core.byNumber.get(message.round);
      if (claim !== undefined) this.#of(core).asking.get(claim)?.delete(link);
    });
    model.emitted.push((core, output) => {
      if (output.type !== 'wanted') return;
      const claim = core.claims.get(output.claim);
      if (claim !== undefined) this.#of(core).asking.delete(claim);
    });
    model.stepped.push((core, seen) => this.#onStepped(core, seen));
  }

  /** A conflicting claim of the same peer is contention too (rule 8.4). */
  #onAsked({ core, asked }: Claim): void {
    const known = this.#holders.get(core);
    for (const claim of known?.asking.keys() ?? []) {
      if (conflicts(claim.asked.resources, asked.resources)) known?.wanted.add(claim);
    }
  }

  /** After a downgrade, voters report contention again if a waiter still conflicts (rule 8.9). */
  #onShared(claim: Claim): void {
    this.#holders.get(claim.core)?.contended.delete(claim.number);
  }

  #onStepped(core: CoreView, { step: { input, outputs } }: SeenStep): void {
    const isNotified = outputs.some(({ type }) => type === 'wanted');
    if (input.type === 'heed' && !isNotified) this.#onHeed(core, input.claim);
    const known = this.#holders.get(core);
    if (known === undefined || known.asking.size === 0) return;
    const { asking, contended, wanted } = known;
    for (const [claim, links] of asking) {
      if (!core.held.has(claim)) asking.delete(claim);
      else if (wanted.has(claim) || contended.has(claim.number)) {
        this.violate(`${describeClaim(claim)}, is contended, but its holder is not notified`);
        asking.delete(claim);
      } else if (hasSentAll(input)) this.#checkAsked(claim, links);
    }
  }

  #onHeed(core: CoreView, id: ClaimId): void {
    const claim = core.claims.get(id);
    if (claim?.state !== 'held') return;
    const { asking, wanted } = this.#of(core);
    for (const other of this.model.claims.rivals(claim, 'waiting')) {
      if (other.core === core) wanted.add(claim);
    }
    const links = [...core.links.values()].filter((link) => mustAsk(claim, link));
    asking.set(claim, new Set(links));
  }

  #checkAsked(claim: Claim, links: Set<LinkView>): void {
    for (const link of links) {
      if (claim.core.links.get(link.peer) !== link || !mustAsk(claim, link)) continue;
      this.violate(`${describeClaim(claim)}: ${link.peer} is not asked to report contention`);
    }
    links.clear();
  }

  #of(core: CoreView): Holders {
    const known = this.#holders.get(core);
    if (known !== undefined) return known;
    const made: Holders = { contended: new Set(), wanted: new WeakSet(), asking: new Map() };
    this.#holders.set(core, made);
    return made;
  }
}

/** Whether the peer must ask this voter. A claim that may be cached has already asked. */
function mustAsk(claim: Claim, { peer, tenure }: LinkView): boolean {
  const { core, asked } = claim;
  return !mayLinger(claim) && tenure !== null && decidesOn(core.mesh, asked.resources, peer);
}
