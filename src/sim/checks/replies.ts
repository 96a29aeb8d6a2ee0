/**
 * The next frame on a link answers each PREPARE, even one from an earlier link (rule 3.5). An
 * answer may come later only if records or other messages fill the frame (rule 3.6).
 */

import { bytesOf, frameBytesMax } from '../../protocol/links/link.ts';
import type { RoundNumber } from '../../protocol/model/ids.ts';
import { isRecordMessage, type Message } from '../../protocol/model/message.ts';
import type { CoreView, LinkView } from '../model/core-view.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeCore } from './wording.ts';

/** A frame of this size has no room for a vote with a full look-ahead. */
const fullBytes = frameBytesMax - 1_024;

export class Replies extends Checker {
  /** The bytes that leave on each link in the present step, while answers are due. */
  readonly #speaking = new Map<LinkView, number>();
  /** The links that were full at the last flush. They send only empty frames (rule 3.6). */
  readonly #full = new WeakMap<CoreView, readonly string[] | undefined>();
  /** How many frames may lack an answer: one with a record, and one that ends before the next. */
  readonly #spare = new WeakMap<LinkView, number>();

  watch(model: MeshModel): void {
    model.received.push((core, link, message) => {
      if (message.type === 'prepare') this.#onAsked(core, link, message.round);
    });
    model.sent.push((_core, link, message) => this.#onSent(link, message));
    model.keptAlive.push((_core, link) => this.#onSent(link, null));
    model.stepped.push((core, { step: { input } }) => {
      if (input.type === 'flush') this.#full.set(core, input.full);
      if (this.#speaking.size > 0) this.#check(core);
    });
  }

  #onAsked(core: CoreView, link: LinkView, round: RoundNumber): void {
    // An answer stays valid on its link, so a repeated PREPARE needs no new answer.
    if (link.asked.has(round) || link.session?.entries.has(round) !== true) return;
    link.asked.add(round);
    link.unanswered.set(round, core.steps);
  }

  #onSent(link: LinkView, message: Message | null): void {
    const { asked, unanswered } = link;
    if (unanswered.size > 0) {
      this.#speaking.set(link, (this.#speaking.get(link) ?? 0) + (message ? bytesOf(message) : 0));
    }
    if (message === null) return;
    if (isRecordMessage(message)) this.#spare.set(link, 2);
    const { type } = message;
    const isAnswer = type === 'vote' || type === 'queued' || type === 'refuse';
    if (isAnswer || type === 'inquire') unanswered.delete(message.round);
    // The voter has dropped the entry, so another PREPARE needs a new answer.
    if (type === 'refuse') asked.delete(message.round);
  }

  #check(core: CoreView): void {
    for (const [link, bytes] of this.#speaking) {
      if (bytes > fullBytes || this.#full.get(core)?.includes(link.peer)) continue;
      // A PREPARE that arrived in this step is answered in the next frame.
      const [round] = [...link.unanswered].find(([, askedIn]) => askedIn < core.steps) ?? [];
      if (round === undefined) continue;
      const spare = this.#spare.get(link) ?? 0;
      this.#spare.set(link, spare - 1);
      if (spare > 0) continue;
      this.violate(`${describeCore(core)} gives ${link.peer} no answer about its round ${round}`);
    }
    this.#speaking.clear();
  }
}
