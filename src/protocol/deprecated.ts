/** The earlier names of renamed types. */

import type { ProbePath, RoundInfo } from './model/message.ts';
import type { WaitReport } from './model/output.ts';

/** @deprecated Use {@link ProbePath}. */
export type Pursuit = ProbePath;
/** @deprecated Use {@link RoundInfo}. */
export type Sight = RoundInfo;
/** @deprecated Use {@link WaitReport}. */
export type Standing = WaitReport;
