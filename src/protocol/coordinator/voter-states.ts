/** Which voters vote now, and which have voted at some time since this peer started (rule 5.1). */

import type { Group, Groups } from '../model/groups.ts';
import type { PeerId } from '../model/ids.ts';
import type { Resource } from '../model/message.ts';
import type { VoterState } from '../model/output.ts';
import type { NodeContext } from './node-context.ts';

export interface VoterStatesSnapshot {
  readonly states: readonly (readonly [PeerId, VoterState])[];
  /** `null` once each group has had a quorum. */
  readonly seen: readonly PeerId[] | null;
  readonly hasQuorum: boolean;
  readonly claimsEarly: boolean;
}

export class VoterStates {
  /** Whether all voters vote. Only then may a message wait to save work (rule 5.9). */
  isComplete = true;
  /** Whether a quorum of the voters in force votes. */
  hasQuorum = false;
  /** Whether a claim may begin before the founder, the only voter, has opened (rule 13.17). */
  claimsEarly: boolean;
  readonly #context: NodeContext;
  #states = new Map<PeerId, VoterState>();
  #seen: VoterStatesSnapshot['seen'] = [];

  constructor(context: NodeContext) {
    this.#context = context;
    this.claimsEarly = context.options.discovery?.follows === true;
  }

  /** The state that was last reported. */
  stateOf(voter: PeerId): VoterState {
    return this.#states.get(voter) ?? 'unlinked';
  }

  wasSeenFor(resources: readonly Resource[]): boolean {
    if (this.#seen === null) return true;
    return this.#context.voters.groupsOf(resources).groups.every((group) => this.wasSeenIn(group));
  }

  wasSeenIn(group: Group): boolean {
    return this.#context.voters.hasQuorumIn(group, (voter) => this.#seen?.includes(voter) ?? true);
  }

  /** Reports each change once. @returns whether a group may have its first quorum now */
  update(): boolean {
    const { emit, stateOf, voters } = this.#context;
    const states = voters.all.map((voter) => [voter, stateOf(voter)] as const);
    for (const [voter, state] of states) {
      if (state !== this.stateOf(voter)) emit({ type: 'voter', voter, state });
    }
    this.#set(states);
    const votes = (voter: PeerId): boolean => this.stateOf(voter) === 'voting';
    const present = voters.inForce.hasQuorum(votes);
    if (present !== this.hasQuorum) emit({ type: 'quorum', present });
    this.hasQuorum = present;
    if (this.#seen === null) return false;
    this.claimsEarly &&= voters.all.length === 1;
    const seen = voters.all.filter((voter) => votes(voter) || this.#seen?.includes(voter));
    const isEnough = (groups: Groups | null) =>
      groups?.hasQuorum((it) => seen.includes(it)) ?? true;
    this.#seen = isEnough(voters.inForce) && isEnough(voters.target) ? null : seen;
    return true;
  }

  #set(states: VoterStatesSnapshot['states']): void {
    this.#states = new Map(states);
    this.isComplete =
      this.#context.voters.target === null && states.every(([, it]) => it === 'voting');
  }

  snapshot(): VoterStatesSnapshot {
    return {
      states: [...this.#states],
      seen: this.#seen,
      hasQuorum: this.hasQuorum,
      claimsEarly: this.claimsEarly,
    };
  }

  restore({ states, seen, hasQuorum, claimsEarly }: VoterStatesSnapshot): void {
    this.#set(states);
    this.#seen = seen;
    this.hasQuorum = hasQuorum;
    this.claimsEarly = claimsEarly;
  }
}
