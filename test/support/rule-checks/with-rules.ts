/**
 * `runSim` and `checkTrace`, with the checks for individual protocol rules enabled. The package
 * checks only the guarantees. A rule check catches a bug before it breaks a guarantee.
 */

import { moreChecks, type StartChecks } from '../../../src/sim/checks/checkers.ts';
import * as sim from '../../../src/sim/index.ts';
import { CachedLocks } from './cached-locks.ts';
import { Contention } from './contention.ts';
import { Epochs } from './epochs.ts';
import { Leases } from './leases.ts';
import { Messages } from './messages.ts';
import { Queries } from './queries.ts';
import { RecoveryWait } from './recovery-wait.ts';
import { Rounds } from './rounds.ts';
import { countVotes } from './vote-counting.ts';
import { Wishes } from './wishes/wishes.ts';

/** By name, in the order in which they see each event. */
const checkers = {
  epochs: Epochs,
  rounds: Rounds,
  leases: Leases,
  lingering: CachedLocks,
  contention: Contention,
  looking: Queries,
  recovery: RecoveryWait,
  wishes: Wishes,
  messages: Messages,
};

/** Adds the checks to the options, except the skipped check. */
export function withRules<Options>(options: Options, skipped?: string): Options {
  const start: StartChecks = (model, onViolation) => {
    countVotes(model);
    for (const [name, Check] of Object.entries(checkers)) {
      if (name !== skipped) new Check(name, model, onViolation).watch(model);
    }
  };
  return { ...options, [moreChecks]: start };
}

export function runSim(options: sim.SimOptions, scenario: sim.Scenario): Promise<sim.SimReport> {
  return sim.runSim(withRules(options), scenario);
}

/** Only a running simulation has the check `looking`. */
export function checkTrace(trace: sim.Trace, options: sim.CheckTraceOptions = {}): sim.TraceReport {
  return sim.checkTrace(trace, withRules(options, 'looking'));
}
