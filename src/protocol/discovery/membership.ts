/** Decides when a peer leaves its mesh, and which mesh it joins (rules 13.1, 13.3, 13.7, 13.17). */

import { compareStates, type MeshState } from '../model/configuration.ts';
import type { PeerId } from '../model/ids.ts';
import type { DiscoveryOutput, OwnState, ResignReason } from './own-state.ts';
import { type FoundedMesh, type Report, votersIn } from './report.ts';

/** A peer leaves a mesh at most a few times a minute, and old meshes end. */
const leftMax = 1_000;

export class Membership {
  readonly #id: PeerId;
  /** The last state of each mesh that this peer has left, by origin. */
  readonly #left = new Map<number, MeshState>();

  constructor(id: PeerId) {
    this.#id = id;
  }

  /** What the peer must do about the report of another peer. */
  hear(report: Report, own: OwnState): DiscoveryOutput[] {
    const { clock, hasQuorum, isFounding, mesh } = report;
    // An older founder reports its old mesh, and would not wait for a carried lock (rule 13.17).
    const gathers = isFounding && report.holdsLocks !== undefined;
    if (gathers && mesh !== null && !own.hasQuorum) {
      const { origin } = mesh.state;
      if (own.mesh?.state.origin === origin) return [];
      // After a return, the founder would count the SETTLED of this peer's earlier core.
      if (!this.#left.has(origin)) return this.#join({ type: 'follow', mesh, clock }, own);
    }
    // A holder keeps its locks until their deadlines. The founder waits for that (rule 13.7).
    const isFree = !own.hasQuorum && !own.holdsLocks;
    if (isFounding && isFree) return this.resign(own, 'founding');
    if (!hasQuorum || mesh === null) return [];
    if (own.mesh?.state.origin === mesh.state.origin) {
      // A peer that has missed a change may know no voter that still runs.
      const isBehind = isFree && mesh.state.epoch > own.mesh.state.epoch;
      return isBehind ? this.#join({ type: 'join', mesh, clock }, own) : [];
    }
    if (own.mesh === null || !own.hasQuorum) return this.#join({ type: 'join', mesh, clock }, own);
    // Two meshes run, so the assumption of discovery was false. The newer mesh stays, because a
    // returning instance must not disturb its replacement (rule 13.9).
    const since = Math.max(mesh.foundedAt, own.mesh.foundedAt);
    if (!isNewer(mesh, own.mesh)) return [{ type: 'two-meshes', since }];
    const [move] = this.#join({ type: 'join', mesh, clock }, own);
    return [{ type: 'two-meshes', since }, ...(move ? [move] : this.resign(own, 'newer-mesh'))];
  }

  resign(own: OwnState, reason: ResignReason): DiscoveryOutput[] {
    if (own.mesh === null) return [];
    this.leave(own);
    return [{ type: 'resign', reason }];
  }

  /** A new core has forgotten all votes and promises, so it may only be a member (rule 13.1). */
  #join(join: Extract<DiscoveryOutput, { mesh: FoundedMesh }>, own: OwnState): DiscoveryOutput[] {
    const { state } = join.mesh;
    if (votersIn(state).includes(this.#id)) return [];
    // From an older state, it could go on to the state in which it has voted.
    if (compareStates(state, this.#left.get(state.origin) ?? state) < 0) return [];
    this.leave(own);
    return [join];
  }

  /** Notes that the peer leaves its mesh. */
  leave({ mesh }: OwnState): void {
    if (mesh === null) return;
    const { state } = mesh;
    this.#left.delete(state.origin);
    this.#left.set(state.origin, state);
    const [oldest = 0] = this.#left.keys();
    if (this.#left.size > leftMax) this.#left.delete(oldest);
  }
}

function isNewer(one: FoundedMesh, other: FoundedMesh): boolean {
  return (one.foundedAt - other.foundedAt || one.state.origin - other.state.origin) > 0;
}
