/**
 * The current leader of an election, and the event `change`.
 */

import type { Leader } from '../api/election.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { CheckedEmitter } from '../events/checked-emitter.ts';

export class LeaderEmitter extends CheckedEmitter {
  #current: Leader | null = null;
  /** The changes that the listeners have not received yet. */
  #changes: (Leader | null)[] = [];
  /** Changes wait while the program adds its first listeners, and while listeners run. */
  #isDeferring = true;

  constructor({ log, runtime }: PeerContext) {
    super(['change'], log);
    runtime.endOfTurn(() => this.emitChanges());
  }

  get current(): Leader | null {
    return this.#current;
  }

  protected changeLeader(leader: Leader | null): void {
    if (leader?.token === this.#current?.token) return;
    this.#current = leader;
    this.#changes.push(leader);
    if (!this.#isDeferring) this.emitChanges();
  }

  /** Emits nothing. */
  protected forgetLeader(): void {
    this.#current = null;
    this.#changes = [];
  }

  protected emitChanges(): void {
    this.#isDeferring = true;
    while (this.#changes.length > 0) this.emit('change', this.#changes.shift());
    this.#isDeferring = false;
  }
}
