/** What the state file has of the agreement. A step of it counts only once it is saved (16.9). */

import type { NodeContext } from '../coordinator/node-context.ts';
import { type AgreementState, isFirstState } from '../model/configuration.ts';

export interface SavedStateSnapshot {
  /** What the latest `save` had, or what the file had at the start. */
  asked: AgreementState | null;
  /** The numbers of the latest `save`, and of the latest `saved`. */
  askedNumber: number;
  savedNumber: number;
}

export class SavedState {
  data: SavedStateSnapshot;
  readonly #context: NodeContext;

  constructor(context: NodeContext, asked: AgreementState | null) {
    this.#context = context;
    this.data = { asked, askedNumber: 0, savedNumber: 0 };
  }

  has(kept: AgreementState): boolean {
    const { askedNumber, savedNumber } = this.data;
    return askedNumber === savedNumber && (this.#wasAsked(kept) || this.#canWait(kept));
  }

  save(kept: AgreementState): void {
    if (this.#wasAsked(kept)) return;
    const number = this.#canWait(kept) ? 0 : ++this.data.askedNumber;
    this.data.asked = kept;
    this.#context.emit({ type: 'save', kept, number });
  }

  onSaved(number: number): void {
    this.data.savedNumber = Math.max(this.data.savedNumber, number);
  }

  #wasAsked({ state, promised, isBound }: AgreementState): boolean {
    const { asked } = this.data;
    return asked?.state === state && asked.promised === promised && asked.isBound === isBound;
  }

  /** A mesh that has never changed needs no write of its own: a mark comes before each vote. */
  #canWait({ state, promised }: AgreementState): boolean {
    const origin = this.data.asked?.state.origin ?? state.origin;
    const wasFirst = isFirstState(this.data.asked?.state ?? state);
    return promised === 0 && isFirstState(state) && wasFirst && origin === state.origin;
  }
}
