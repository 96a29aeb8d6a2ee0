/** The list of checkers. */

import { CachedLocks } from '../../../test/campaign/checks/cached-locks.ts';
import { Contention } from '../../../test/campaign/checks/contention.ts';
import { Epochs } from '../../../test/campaign/checks/epochs.ts';
import { Leases } from '../../../test/campaign/checks/leases.ts';
import { Messages } from '../../../test/campaign/checks/messages.ts';
import { Queries } from '../../../test/campaign/checks/queries.ts';
import { RecoveryWait } from '../../../test/campaign/checks/recovery-wait.ts';
import { Rounds } from '../../../test/campaign/checks/rounds.ts';
import { Wishes } from '../../../test/campaign/checks/wishes/wishes.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Answers } from './answers.ts';
import { AtRest } from './at-rest.ts';
import { Bounds } from './bounds.ts';
import type { OnViolation } from './checker.ts';
import { Crash } from './crash.ts';
import { Deadlocks } from './deadlocks.ts';
import { Exclusion } from './exclusion.ts';
import { LostIsFinal } from './lost-is-final.ts';
import { OneMesh } from './one-mesh.ts';
import { Records } from './records.ts';
import { Survival } from './survival.ts';
import { Tokens } from './tokens.ts';
import { ToldFirst } from './told-first.ts';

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
