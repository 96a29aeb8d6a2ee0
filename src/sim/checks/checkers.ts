/** The list of checkers. */

import type { MeshModel } from '../model/mesh-model.ts';
import { Answers } from './answers.ts';
import { AtRest } from './at-rest.ts';
import { Bounds } from './bounds.ts';
import { CachedLocks } from './cached-locks.ts';
import type { OnViolation } from './checker.ts';
import { Contention } from './contention.ts';
import { Crash } from './crash.ts';
import { Deadlocks } from './deadlocks.ts';
import { Epochs } from './epochs.ts';
import { Exclusion } from './exclusion.ts';
import { Leases } from './leases.ts';
import { LostIsFinal } from './lost-is-final.ts';
import { Messages } from './messages.ts';
import { OneMesh } from './one-mesh.ts';
import { Queries } from './queries.ts';
import { Records } from './records.ts';
import { RecoveryWait } from './recovery-wait.ts';
import { Rounds } from './rounds.ts';
import { Survival } from './survival.ts';
import { Tokens } from './tokens.ts';
import { ToldFirst } from './told-first.ts';
import { Wishes } from './wishes/wishes.ts';

/** By name, in the order in which they see each event. The judge adds `circles`. */
const checkers = {
  exclusion: Exclusion,
  'told-first': ToldFirst,
  tokens: Tokens,
  'one-mesh': OneMesh,
  records: Records,
  answers: Answers,
  epochs: Epochs,
  rounds: Rounds,
  leases: Leases,
  'lost-is-final': LostIsFinal,
  survival: Survival,
  lingering: CachedLocks,
  contention: Contention,
  looking: Queries,
  deadlocks: Deadlocks,
  recovery: RecoveryWait,
  wishes: Wishes,
  bounds: Bounds,
  messages: Messages,
  rest: AtRest,
  crash: Crash,
};

/** Starts all checkers, except the skipped ones. */
export function startCheckers(
  model: MeshModel,
  onViolation: OnViolation,
  skipped: readonly string[] = [],
): void {
  for (const [name, Check] of Object.entries(checkers)) {
    if (!skipped.includes(name)) new Check(name, model, onViolation).watch(model);
  }
}

/** The checks of guarantees (protocol.md, section 1). All others check rules of the protocol. */
export const guarantees: ReadonlySet<string> = new Set([
  'answers',
  'bounds',
  'circles',
  'crash',
  'deadlocks',
  'exclusion',
  'lost-is-final',
  'one-mesh',
  'records',
  'rest',
  'survival',
  'told-first',
  'tokens',
]);
