/** The peers of earlier meshes, which may bring records to a founder (rule 14.7). */

import type { PeerId } from '../model/ids.ts';
import { type Result, showsEnd } from './report.ts';

export class Survivors {
  /** A peer whose port is in use has no address. */
  readonly #addresses = new Map<PeerId, string | null>();

  get ids(): readonly PeerId[] {
    return [...this.#addresses.keys()];
  }

  add(id: PeerId, address: string | null): void {
    this.#addresses.set(id, address);
  }

  isAt(address: string): boolean {
    return [...this.#addresses.values()].includes(address);
  }

  /** The new mesh would wait a lease for the records of a peer that has ended. */
  takeEnded(address: string, result: Result): readonly PeerId[] {
    const ended = this.ids.filter(
      (id) => this.#addresses.get(id) === address && showsEnd(result, id),
    );
    for (const id of ended) this.#addresses.delete(id);
    return ended;
  }
}
