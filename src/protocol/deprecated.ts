/** The earlier names of renamed types. */

import type { ProbePath, RoundInfo } from './model/message.ts';
import type { WaitReport } from './model/output.ts';
import type { LastAnswer } from './voter/entry.ts';
import type { SetBackSnapshot } from './voter/recovery.ts';

/** @deprecated Use {@link ProbePath}. */
export type Pursuit = ProbePath;
/** @deprecated Use {@link RoundInfo}. */
export type Sight = RoundInfo;
/** @deprecated Use {@link WaitReport}. */
export type Standing = WaitReport;
/** @deprecated Use {@link LastAnswer}. */
export type Said = Exclude<LastAnswer, 'voted-after'>;
/** @deprecated Use {@link SetBackSnapshot}. */
export type WitnessesSnapshot = SetBackSnapshot;
