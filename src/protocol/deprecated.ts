/** Deprecated exports of `lockmesh/protocol`: aliases for renamed types, and unused types. */

import type { LeaderReport } from './coordinator/leaders.ts';
import type { QuerySnapshot } from './coordinator/queries.ts';
import type { VoterReply } from './coordinator/round.ts';
import type { RoundsSnapshot } from './coordinator/rounds.ts';
import type { VoteLeasesSnapshot } from './coordinator/vote-leases.ts';
import type { VoterGroups } from './model/groups.ts';
import type { ProbePath, RoundInfo } from './model/message.ts';
import type { WaitReport } from './model/output.ts';
import type { LastAnswer } from './voter/entry.ts';
import type { SetBackSnapshot } from './voter/recovery.ts';

/** @deprecated Snapshots do not contain this type, because a round contacts all its voters. */
export interface BareQuorumSnapshot {
  readonly fastest: readonly number[] | null;
  readonly raceInMs: number;
  readonly dueInMs: number;
}
/** @deprecated Use {@link ProbePath}. */
export type Pursuit = ProbePath;
/** @deprecated Use {@link RoundInfo}. */
export type Sight = RoundInfo;
/** @deprecated Use {@link WaitReport}. */
export type Standing = WaitReport;
/** @deprecated Use {@link VoterReply}. */
export type Ballot = VoterReply;
/** @deprecated Use {@link VoterGroups}. */
export type Electorate = VoterGroups;
/** @deprecated Use {@link VoteLeasesSnapshot}. */
export type LedgerSnapshot = VoteLeasesSnapshot;
/** @deprecated Use {@link LeaderReport}. */
export type LeaderWord = LeaderReport;
/** @deprecated Use {@link QuerySnapshot}. */
export type LookSnapshot = QuerySnapshot;
/** @deprecated Use {@link RoundsSnapshot}. */
export type RoundTableSnapshot = RoundsSnapshot;
/** @deprecated Use {@link LastAnswer}. */
export type Said = Exclude<LastAnswer, 'voted-after'>;
/** @deprecated Use {@link SetBackSnapshot}. */
export type WitnessesSnapshot = SetBackSnapshot;
