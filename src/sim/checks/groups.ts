/**
 * A voter receives PREPARE, LIVE, COMMIT and YIELD only for rounds with one of its own names.
 * PREPARE has all names of its round (rule 10.2).
 */

import type { Message, Prepare } from '../../protocol/model/message.ts';
import type { Claim, CoreView, LinkView } from '../model/core-view.ts';
import { decidesOn } from '../model/mesh-facts.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeClaim } from './wording.ts';

export class Groups extends Checker {
  watch(model: MeshModel): void {
    model.sent.push((core, link, message) => this.#onSent(core, link, message));
  }

  #onSent(core: CoreView, link: LinkView, message: Message): void {
    switch (message.type) {
      case 'prepare':
      case 'commit':
      case 'yield': {
        const claim = core.byNumber.get(message.round);
        if (claim !== undefined) this.#check(claim, link, message);
        return;
      }
      case 'live':
        for (const round of message.rounds) {
          const claim = core.byNumber.get(round);
          if (claim !== undefined) this.#check(claim, link, message);
        }
        return;
      default:
        return;
    }
  }

  #check(claim: Claim, { peer }: LinkView, message: Message): void {
    const { asked, core } = claim;
    if (message.type === 'prepare' && !isSame(message, asked.resources)) {
      this.violate(`${describeClaim(claim)}: prepare of ${namesOf(message)} is sent to ${peer}`);
    }
    if (decidesOn(core.mesh, asked.resources, peer)) return;
    // A round continues to ask a voter that no longer counts (rule 12.6).
    let first = claim;
    while (first.before !== null) first = first.before;
    const meshes = core.meshesSince(first.askedIn);
    if (meshes.some((mesh) => decidesOn(mesh, asked.resources, peer))) return;
    const what = `${message.type} is sent to ${peer}, which decides on none of its names`;
    this.violate(`${describeClaim(claim)}: ${what}`);
  }
}

/**
 * Ignores the order, because a reused round may serve a claim that orders the names differently.
 */
function isSame({ committed, resources }: Prepare, own: Prepare['resources']): boolean {
  if (resources.length !== own.length) return false;
  return resources.every(({ name, mode }) => {
    const same = own.find((other) => other.name === name);
    // A PREPARE may leave after a downgrade of its claim. The next one follows it (rule 8.9).
    return same?.mode === mode || (same?.mode === 'shared' && committed);
  });
}

function namesOf({ resources }: Prepare): string {
  return resources.map(({ name }) => name).join(' ');
}
