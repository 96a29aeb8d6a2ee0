/** Tracks the peers of earlier meshes, which may have records for a new mesh (rule 14.7). */

import type { PeerId } from '../model/ids.ts';
import { type Result, showsExit } from './report.ts';

export class Survivors {
  /** Each survivor's address, or `null` if its port is in use. */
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

  /**
   * Removes and returns the survivors that a query result shows to have exited. The new mesh would
   * otherwise wait a lease for their records.
   */
  takeExited(address: string, result: Result): readonly PeerId[] {
    const exited = this.ids.filter(
      (id) => this.#addresses.get(id) === address && showsExit(result, id),
    );
    for (const id of exited) this.#addresses.delete(id);
    return exited;
  }
}
