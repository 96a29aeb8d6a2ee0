/**
 * The order on a new link (rules 3.1, 3.2, 3.4). Frames have no gaps. A peer sends HELLO, and waits
 * for the other HELLO. A voter then receives LIVE and all rounds, the committed rounds first. A
 * voter in recovery receives SETTLED last. Messages about records may come in between.
 *
 * LIVE is checked after a reconnect. The order of the rest is checked after the other peer has
 * restarted, because it may have forgotten votes.
 */

import type { RoundNumber } from '../../protocol/model/ids.ts';
import { isRecordMessage, type Message, type Prepare } from '../../protocol/model/message.ts';
import type { CoreView, LinkView } from '../model/core-view.ts';
import { letsOthersFirst, mayFollow } from '../model/kept-round.ts';
import { decidesOn } from '../model/mesh-facts.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeClaim, describeCore } from './wording.ts';

/** What one end has sent on a link. */
interface Sent {
  /** Whether this core was linked with that peer before. */
  readonly isAgain: boolean;
  /** Whether the previous link was to another incarnation of that peer. */
  readonly isRestarted: boolean;
  /** The type of the last message, except HELLO, STATE and messages about records. */
  last: Message['type'] | null;
  hasGreeted: boolean;
  /** The rounds that were open when the other HELLO arrived, and were sent since. */
  readonly resent: Set<RoundNumber>;
  /** Whether one of those rounds was sent as undecided. */
  hasResentUndecided: boolean;
}

export class LinkOrder extends Checker {
  readonly #sent = new WeakMap<LinkView, Sent>();
  /** By core: the incarnation of each peer that it was linked with last. */
  readonly #met = new WeakMap<CoreView, Map<string, number>>();

  watch(model: MeshModel): void {
    model.linked.push((core, link) => this.#onLinked(core, link));
    model.sent.push((core, link, message) => this.#onSent(core, link, message));
    model.skipped.push((core, link, sequence) => {
      this.#object(core, link, `accepts frame ${sequence} out of order`);
    });
  }

  #onLinked(core: CoreView, link: LinkView): void {
    const met = this.#met.get(core) ?? new Map<string, number>();
    this.#met.set(core, met);
    const before = met.get(link.peer);
    met.set(link.peer, link.incarnation);
    const isAgain = before !== undefined;
    const isRestarted = isAgain && before !== link.incarnation;
    const nothing = {
      last: null,
      hasGreeted: false,
      hasResentUndecided: false,
      resent: new Set<RoundNumber>(),
    };
    this.#sent.set(link, { isAgain, isRestarted, ...nothing });
  }

  #onSent(core: CoreView, link: LinkView, message: Message): void {
    const sent = this.#sent.get(link);
    if (sent === undefined) return;
    if (message.type === 'hello') {
      if (sent.hasGreeted) this.#object(core, link, 'sends HELLO twice');
      sent.hasGreeted = true;
      return;
    }
    const { type } = message;
    if (!sent.hasGreeted) this.#object(core, link, `sends ${type} before HELLO`);
    if (type === 'state') return;
    if (sent.isRestarted && link.greetedIn > core.steps) {
      this.#object(core, link, `sends ${type} before the other's HELLO`);
    }
    if (isRecordMessage(message)) return;
    const isToVoter = core.countsOn(link) && !link.hasChanged;
    if (isToVoter && sent.isAgain) this.#onSentToVoter({ core, link, sent }, message);
    sent.last = type;
  }

  #onSentToVoter(
    { core, link, sent }: { core: CoreView; link: LinkView; sent: Sent },
    message: Message,
  ): void {
    const { type } = message;
    if (sent.last === null && type !== 'live' && core.hasAskedBefore(link.greetedIn)) {
      this.#object(core, link, `sends ${type} before LIVE`);
    }
    if (!sent.isRestarted) return;
    if (type === 'prepare') this.#onPrepare({ core, link, sent }, message);
    // Before its first quorum, a core has rounds but does not send them.
    if (type !== 'settled' || core.readyIn >= link.greetedIn) return;
    // In joint, the output `quorum` does not show whether the target has had one, too.
    const mayBeStarting = core.meshesSince(core.readyIn).every(({ target }) => target !== null);
    for (const claim of core.claims.values()) {
      if (mayBeStarting && claim.preparedIn === Infinity) continue;
      if (claim.askedIn >= link.greetedIn || sent.resent.has(claim.number)) continue;
      if (!decidesOn(core.mesh, claim.asked.resources, link.peer)) continue;
      if (mayFollow(claim) || letsOthersFirst(claim)) continue;
      this.#object(core, link, `sends SETTLED before ${describeClaim(claim)}`);
    }
  }

  #onPrepare(
    { core, link, sent }: { core: CoreView; link: LinkView; sent: Sent },
    { round, committed }: Prepare,
  ): void {
    const claim = core.byNumber.get(round);
    if (claim === undefined || claim.askedIn >= link.greetedIn || sent.resent.has(round)) return;
    sent.resent.add(round);
    if (!committed) sent.hasResentUndecided = true;
    else if (sent.hasResentUndecided) {
      this.#object(core, link, `sends ${describeClaim(claim)}, after undecided rounds`);
    }
  }

  #object(core: CoreView, { peer }: LinkView, what: string): void {
    this.violate(`on its link to ${peer}, ${describeCore(core)} ${what}`);
  }
}
