/**
 * If a stealing claim with a greater token waits behind a holder, the voter notifies the holder in
 * the same turn. It does so once for each PREPARE on the current link (rule 8.8).
 */

import type { Message } from '../../protocol/model/message.ts';
import type { CoreView, LinkView } from '../model/core-view.ts';
import { isSurelyBehind, type KeptEntry, mayBeOver } from '../model/kept-entry.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker, hasSentAll } from './checker.ts';
import { describeCore, describeNames } from './wording.ts';

export class Revoking extends Checker {
  /** The entries of stealing claims, by voter. */
  readonly #stealing = new Map<CoreView, Set<KeptEntry>>();
  /** The link of each entry's last PREPARE. */
  readonly #asked = new WeakMap<KeptEntry, LinkView>();
  /** The entries for which REVOKE was sent since their last PREPARE. */
  readonly #revoked = new WeakSet<KeptEntry>();

  watch(model: MeshModel): void {
    model.received.push((core, link, message) => this.#onReceived(core, link, message));
    model.sent.push((_core, link, message) => {
      if (message.type !== 'revoke') return;
      const entry = link.session?.entries.get(message.round);
      if (entry !== undefined) this.#revoked.add(entry);
    });
    model.stepped.push((core, { step }) => {
      if (this.#stealing.size > 0 && hasSentAll(step.input)) this.#check(core);
    });
    model.gone.push((core) => this.#stealing.delete(core));
  }

  #onReceived(core: CoreView, link: LinkView, message: Message): void {
    if (message.type !== 'prepare') return;
    const entry = link.session?.entries.get(message.round);
    if (entry === undefined) return;
    this.#asked.set(entry, link);
    this.#revoked.delete(entry);
    // A claim may steal only after a quorum has recorded it.
    if (message.patience !== 'steal' || message.committed || !message.lingers) return;
    const stealing = this.#stealing.get(core) ?? new Set();
    this.#stealing.set(core, stealing.add(entry));
  }

  #check(core: CoreView): void {
    const stealing = this.#stealing.get(core) ?? none;
    for (const stealer of stealing) {
      const names = stealer.resources.map(({ name }) => name);
      const isKept = names.every((name) => [...core.entries.on(name)].includes(stealer));
      if (stealer.committedAt !== null || !isKept) stealing.delete(stealer);
      else if (stealer.isSure) for (const name of names) this.#checkName(core, name, stealer);
    }
  }

  #checkName(core: CoreView, name: string, stealer: KeptEntry): void {
    for (const held of core.entries.on(name)) {
      const link = this.#asked.get(held);
      if (held.committedAt === null || mayBeOver(held, core.time.now)) continue;
      if (link === undefined || core.links.get(link.peer) !== link) continue;
      if (this.#revoked.has(held) || !isSurelyBehind(stealer, held)) continue;
      if (stealer.token.greatest <= held.token.greatest) continue;
      const what = `${held.id} on ${describeNames(held.resources)} is stolen by ${stealer.id}`;
      this.violate(`${describeCore(core)} does not tell ${link.peer} that ${what}`);
    }
  }
}

const none: Set<KeptEntry> = new Set();
