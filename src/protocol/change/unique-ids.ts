/**
 * A mesh in which each process has a new id, as with `discover`. No voter returns without its
 * memory, so section 12 needs none of the additions of fixed-ids.ts, which explains each member.
 */

import type { VoterRoles } from '../links/voter-roles.ts';
import { isSameFounding, type MeshState, stateIn } from '../model/configuration.ts';
import type { State } from '../model/message.ts';
import type { Agreement, BallotRules } from './agreement.ts';

export class UniqueIds {
  static readonly ballotRules: BallotRules = {
    needsWholeTarget: false,
    mayAskToDrop: false,
    floorOf: () => 0,
    takeLeastBallot: () => 0,
    stampOf: () => ({}),
  };

  readonly hasWish = false;
  readonly isInformed = true;
  readonly isSaved = true;
  readonly waitsAlone = false;
  readonly view: null = null;
  readonly report: Pick<State, 'fixed'> = {};
  readonly #agreement: Agreement;
  readonly #roles: VoterRoles;

  constructor({ agreement, roles }: { agreement: Agreement; roles: VoterRoles }) {
    this.#agreement = agreement;
    this.#roles = roles;
  }

  get dueAt(): number {
    return this.#roles.recovery?.endsAt ?? Infinity;
  }

  get awaitsAcknowledgement(): boolean {
    return this.#agreement.state.target !== null;
  }

  stateToAdopt(report: State): MeshState | null {
    const { state } = this.#agreement;
    if (!isSameFounding(report, state)) return null;
    // At epoch 0, each peer has its own addresses in its copy of the configuration (rule 12.1).
    const { configuration } = report.epoch === state.epoch ? state : report;
    return { ...stateIn(report), configuration };
  }

  reviewRecovery(): void {
    this.#roles.endRecoveryIfOver();
  }

  keepsLinkTo(): boolean {
    return false;
  }

  snapshot(): null {
    return null;
  }

  // There is no start to judge, no wish to propose, and nothing to save.
  reviewStart(): void {}
  proposeWish(): void {}
  onAdopted(): void {}
  closeMembers(): void {}
  save(): void {}
  onSaved(): void {}
  restore(): void {}
}
