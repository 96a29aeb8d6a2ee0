/**
 * Tracks survivors: peers of earlier meshes, which may have records that a new mesh needs to copy
 * (rule 14.7).
 */

import type { PeerId } from '../model/ids.ts';
import { type Result, showsExit } from './report.ts';

export class Survivors {
  /** Each survivor's address, or `null` if it has none, as when another process has its port. */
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
   * Removes and returns the survivors that have exited, according to the result of a discovery
   * query to `address`. The new mesh would otherwise wait one lease period for their records.
   */
  takeExited(address: string, result: Result): readonly PeerId[] {
    const exited = this.ids.filter(
      (id) => this.#addresses.get(id) === address && showsExit(result, id),
    );
    for (const id of exited) this.#addresses.delete(id);
    return exited;
  }
}
