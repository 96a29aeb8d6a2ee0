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
interface Said {
  /** Whether this core was linked with that peer before. */
  readonly isAgain: boolean;
  /** Whether the previous link was to another incarnation of that peer. */
  readonly isRestarted: boolean;
  /** The type of the last message, except HELLO, STATE and messages about records. */
  last: Message['type'] | null;
  hasGreeted: boolean;
  /** The rounds that were open when the other HELLO arrived, and were sent since. */
  readonly told: Set<RoundNumber>;
  /** Whether one of those rounds was sent as undecided. */
  hasToldUndecided: boolean;
}

export class LinkOrder extends Checker {
  readonly #said = new WeakMap<LinkView, Said>();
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
      hasToldUndecided: false,
      told: new Set<RoundNumber>(),
    };
    this.#said.set(link, { isAgain, isRestarted, ...nothing });
  }

  #onSent(core: CoreView, link: LinkView, message: Message): void {
    const said = this.#said.get(link);
    if (said === undefined) return;
    if (message.type === 'hello') {
      if (said.hasGreeted) this.#object(core, link, 'sends HELLO twice');
      said.hasGreeted = true;
      return;
    }
    const { type } = message;
    if (!said.hasGreeted) this.#object(core, link, `sends ${type} before HELLO`);
    if (type === 'state') return;
    if (said.isRestarted && link.greetedIn > core.steps) {
      this.#object(core, link, `sends ${type} before the other's HELLO`);
    }
    if (isRecordMessage(message)) return;
    const isToVoter = core.countsOn(link) && !link.hasChanged;
    if (isToVoter && said.isAgain) this.#onSentToVoter({ core, link, said }, message);
    said.last = type;
  }

  #onSentToVoter(
    { core, link, said }: { core: CoreView; link: LinkView; said: Said },
    message: Message,
  ): void {
    const { type } = message;
    if (said.last === null && type !== 'live' && core.hasAskedBefore(link.greetedIn)) {
      this.#object(core, link, `sends ${type} before LIVE`);
    }
    if (!said.isRestarted) return;
    if (type === 'prepare') this.#onPrepare({ core, link, said }, message);
    // Before its first quorum, a core has rounds but does not send them.
    if (type !== 'settled' || core.readyIn >= link.greetedIn) return;
    // In joint, the output `quorum` does not show whether the target has had one, too.
    const mayBeStarting = core.meshesSince(core.readyIn).every(({ target }) => target !== null);
    for (const claim of core.claims.values()) {
      if (mayBeStarting && claim.toldIn === Infinity) continue;
      if (claim.askedIn >= link.greetedIn || said.told.has(claim.number)) continue;
      if (!decidesOn(core.mesh, claim.asked.resources, link.peer)) continue;
      if (mayFollow(claim) || letsOthersFirst(claim)) continue;
      this.#object(core, link, `sends SETTLED before ${describeClaim(claim)}`);
    }
  }

  #onPrepare(
    { core, link, said }: { core: CoreView; link: LinkView; said: Said },
    { round, committed }: Prepare,
  ): void {
    const claim = core.byNumber.get(round);
    if (claim === undefined || claim.askedIn >= link.greetedIn || said.told.has(round)) return;
    said.told.add(round);
    if (!committed) said.hasToldUndecided = true;
    else if (said.hasToldUndecided) {
      this.#object(core, link, `sends ${describeClaim(claim)}, after undecided rounds`);
    }
  }

  #object(core: CoreView, { peer }: LinkView, what: string): void {
    this.violate(`on its link to ${peer}, ${describeCore(core)} ${what}`);
  }
}
