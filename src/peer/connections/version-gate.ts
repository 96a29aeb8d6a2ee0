/** A peer of version 2 cannot follow a proposal, so it links only between them (rule 12.13). */

import { isSameOptions, type MeshOptions } from '../../protocol/model/configuration.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';

export class VersionGate {
  readonly #mesh: CurrentMesh;
  #closedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(mesh: CurrentMesh) {
    this.#mesh = mesh;
  }

  /** @param compared the options that the handshake compared. The mesh may have changed since */
  admits(compared: MeshOptions | undefined, nowMs: number): boolean {
    const { options, state } = this.#mesh;
    if (state.target !== null || nowMs < this.#closedUntilMs) return false;
    return compared !== undefined && isSameOptions(compared, options);
  }

  /** The old peer may count the forgotten votes of a voter that skips its lease (rule 16.12). */
  onMeshChanged(nowMs: number): void {
    const { hasFixedIds, options, state } = this.#mesh;
    if (!hasFixedIds || !options.members || state.ballot === 0) return;
    this.#closedUntilMs = Math.max(this.#closedUntilMs, nowMs + options.leaseMs);
  }
}
