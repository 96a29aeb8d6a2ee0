/**
 * Models takeovers in single-host mode, and checks that a lock in use does not move early (rules
 * 13.16 and 13.25). Only the first lock that a crash interrupts is listed as in use.
 */

import { conflicts } from '../../../src/protocol/model/resources.ts';
import { nameOf, Violation } from './callers.ts';
import type { Event } from './cores.ts';
import type { Mesh } from './mesh.ts';
import { type Claim, idOf } from './scope.ts';

/** What a voter does next about a peer that has crashed. */
const steps = ['adopt', 'end', 'done'] as const;

export type TakeoverStep = (typeof steps)[number];

const noClaim = -1;

export class Takeovers {
  readonly #mesh: Mesh;
  /** For each voter and each peer, an index into `steps`. */
  readonly #steps: Int32Array;
  /** One word each: the claim that was in use, and the time until its list expires. */
  readonly #inUse: Int32Array;
  readonly #leftMs: Int32Array;

  constructor(mesh: Mesh) {
    const { peers, scope, state } = mesh;
    const words = scope.inUseMs > 0 ? 1 : 0;
    this.#mesh = mesh;
    this.#steps = state.reserve(words * scope.voters * peers.length);
    this.#inUse = state.reserve(words).fill(noClaim);
    this.#leftMs = state.reserve(words);
  }

  /** Whether a lock was in use at a crash, and its time is up. */
  get hasExpired(): boolean {
    return this.#claimInUse !== undefined && this.#leftMs[0] === 0;
  }

  stepOf(voter: number, exited: number): TakeoverStep {
    return steps[this.#steps[this.#indexOf(voter, exited)] ?? 0] ?? 'done';
  }

  /** Returns the event of the voter's next step. */
  take(voter: number, exited: number): Event {
    const step = this.stepOf(voter, exited);
    this.#steps[this.#indexOf(voter, exited)] = steps.indexOf(step) + 1;
    if (step === 'end') return { input: { type: 'peer-ended', peer: idOf(exited) } };
    const claim = this.#claimInUse;
    const waitMs = this.#leftMs[0] ?? 0;
    if (claim === undefined || waitMs === 0) return {};
    const lists = [{ holder: idOf(claim.peer), resources: claim.resources, waitMs }];
    return { refusal: { voter: idOf(voter), exited: idOf(exited), lists } };
  }

  onHolderCrash(claim: number): void {
    if (this.#inUse[0] !== noClaim) return;
    this.#inUse[0] = claim;
    this.#leftMs[0] = this.#mesh.scope.inUseMs;
  }

  pass(ms: number): void {
    this.#leftMs.fill(Math.max(0, (this.#leftMs[0] ?? 0) - ms));
  }

  checkGrant(claim: number): void {
    const resources = this.#mesh.scope.claims[claim]?.resources ?? [];
    if (!this.#leftMs[0] || !conflicts(resources, this.#claimInUse?.resources ?? [])) return;
    throw new Violation(`${nameOf(claim)} is granted while a vanished holder's lock is in use`);
  }

  get #claimInUse(): Claim | undefined {
    return this.#mesh.scope.claims[this.#inUse[0] ?? noClaim];
  }

  #indexOf(voter: number, exited: number): number {
    return voter * this.#mesh.peers.length + exited;
  }
}
