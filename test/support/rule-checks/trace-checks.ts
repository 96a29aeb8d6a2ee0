/** Attaches the mesh model, and the checks that a trace allows, to `checkTrace`. */

import { coreVersion } from '../../../src/protocol/wire/version.ts';
import { moreChecks, type StartTraceChecks } from '../../../src/sim/checks/more-checks.ts';
import { isPeerEvent, type Trace } from '../../../src/sim/trace/trace-event.ts';
import { MeshModel } from '../mesh-model/mesh-model.ts';
import { Answers } from './answers.ts';
import { guaranteeCheckers, ruleCheckers, startCheckers } from './checkers.ts';
import { countVotes } from './vote-counting.ts';

/** The checks that need a running simulation. */
const liveChecks: readonly string[] = [
  'told-first',
  'one-mesh',
  'records',
  'survival',
  'deadlocks',
  'rest',
  'takeover',
  'carry',
  'in-use',
  'looking',
];

export function withTraceChecks<Options>(options: Options, trace: Trace): Options {
  const start: StartTraceChecks = (world, onViolation) => {
    // Even `answers` would wrongly report the responses to unrecorded calls.
    if (lacksFirstSteps(trace)) return;
    const model = new MeshModel(world);
    if (hasOtherVersion(trace)) {
      // Only this check needs no replay, and requires the same of every version.
      startCheckers({ answers: Answers }, { model, onViolation });
      return;
    }
    startCheckers(guaranteeCheckers, { model, onViolation }, liveChecks);
    countVotes(model);
    startCheckers(ruleCheckers, { model, onViolation }, liveChecks);
  };
  return { ...options, [moreChecks]: start };
}

function lacksFirstSteps(trace: Trace): boolean {
  const logs = Map.groupBy(trace.filter(isPeerEvent), ({ process }) => process);
  return logs.values().some(([first, second]) => {
    return first?.type === 'start' && second !== undefined && second.sequence > first.sequence + 1;
  });
}

function hasOtherVersion(trace: Trace): boolean {
  return trace.some((event) => event.type === 'start' && event.protocol !== coreVersion);
}
