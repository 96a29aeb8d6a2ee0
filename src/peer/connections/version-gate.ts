/** A peer of version 2 cannot follow a proposal, so it links only between them (rule 12.13). */

import { isSameOptions, type MeshOptions } from '../../protocol/model/configuration.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';

export class VersionGate {
  readonly #mesh: CurrentMesh;
  readonly #handshakeTimeoutMs: number;
  #options: MeshOptions;
  #closedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(mesh: CurrentMesh, handshakeTimeoutMs: number) {
    this.#mesh = mesh;
    this.#handshakeTimeoutMs = handshakeTimeoutMs;
    this.#options = mesh.options;
  }

  isOpen(nowMs: number): boolean {
    return this.#mesh.state.target === null && nowMs >= this.#closedUntilMs;
  }

  onMeshChanged(nowMs: number): void {
    const { hasFixedIds, options, state } = this.#mesh;
    // A handshake that is under way may have compared the earlier options.
    const isSame = hasFixedIds && isSameOptions(options, this.#options);
    const handshakeMs = isSame ? 0 : 2 * this.#handshakeTimeoutMs;
    // The old peer may count the forgotten votes of a voter that skips its lease (rule 16.12).
    const leaseMs = hasFixedIds && options.members && state.ballot > 0 ? options.leaseMs : 0;
    this.#options = options;
    this.#closedUntilMs = Math.max(this.#closedUntilMs, nowMs + Math.max(handshakeMs, leaseMs));
  }
}
