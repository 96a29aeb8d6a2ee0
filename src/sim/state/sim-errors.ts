/** The error classes that a simulation throws or reports. */

import { recognizeAcrossCopies } from '../../peer/api/across-copies.ts';
import { describeEach, isError } from '../../peer/api/thrown-values.ts';
import { formatMs } from '../../peer/api/words.ts';

/** Thrown when a wait in the scenario exceeds its timeout, measured in virtual time. */
export class SimTimeoutError extends Error {
  override readonly name = 'SimTimeoutError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_TIMEOUT';
}

/**
 * Reports that the scenario did not finish. Either the run exceeded a limit, such as `timeout`, or
 * the scenario was waiting for something that could never happen. The message lists the calls that
 * were still waiting.
 */
export class SimHangError extends Error {
  override readonly name = 'SimHangError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_HANG';
  /** The calls that were still waiting, each with its start time and source location. */
  readonly waits: readonly string[];

  /** @internal */
  constructor(
    why: string,
    { waits, nodes }: { readonly waits: readonly string[]; readonly nodes: readonly string[] },
  ) {
    const waiting = waits.length > 0 ? waits : ['no simulated call is pending'];
    super([why, 'Waiting:', ...indented(waiting), 'Nodes:', ...indented(nodes)].join('\n'));
    this.waits = waits;
  }
}

/** Reports that two runs of the same seed differed, so the scenario is not deterministic. */
export class SimDifferenceError extends Error {
  override readonly name = 'SimDifferenceError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_DIFFERENCE';
}

/** Thrown when at least one goal was not reached by any seed. */
export class SimGoalsError extends Error {
  override readonly name = 'SimGoalsError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_GOALS';
  /** The goals that were not reached, sorted by name. */
  readonly goals: readonly string[];

  /** @internal */
  constructor(goals: readonly string[], seeds: number) {
    const names = goals.map((goal) => JSON.stringify(goal)).join(', ');
    const runs = seeds === 1 ? 'one seed' : `${seeds} seeds`;
    super(`Goals not reached in ${runs}: ${names}. Run more seeds or change the scenario.`);
    this.goals = goals;
  }
}

/** The fields of a {@link SimFailure}. */
export interface SimFailureDetails {
  /** The time of the failure, in milliseconds of virtual time. */
  readonly at: number;
  /** The underlying error, either thrown by the scenario or reported by a check. */
  readonly cause: unknown;
  /** Lines from `sim.log()`, faults, lost locks and job errors, with nearby requests and grants. */
  readonly notes?: readonly string[];
  /** The last events before the failure, in order. */
  readonly events: readonly string[];
  /**
   * The injected faults (from the `faults` option) that are needed to reproduce the failure. If you
   * set `shrink: false`, all injected faults are listed. If the failure is a difference between two
   * runs of the same seed (see the `twice` option), the list is empty.
   */
  readonly faults: readonly string[];
  /** The call or command that repeats the run. */
  readonly repeat: string;
  /** The seed that failed. */
  readonly seed: number;
  /**
   * The source of the failure, which is one of the following:
   *
   * - `scenario`: the scenario itself.
   * - A node, such as `node a`.
   * - The name of a failed check.
   * - `hang`: the run did not finish.
   * - `real world`: the code used a real timer, real I/O or real randomness.
   * - `twice`: two runs of the same seed differed.
   */
  readonly source: string;
  /** A token that identifies this run. Pass it as the `replay` option to repeat the run. */
  readonly token: string;
}

/** Maximum number of recent events in a failure message. */
const shownMax = 12;

/** Thrown when a simulation run fails. The message explains how to repeat the run. */
export class SimFailure extends Error implements Omit<SimFailureDetails, 'cause'> {
  override readonly name = 'SimFailure';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_FAILURE';
  /**
   * Lines from `sim.log()`, faults, lost locks and job errors, with nearby requests and grants. Any
   * advice comes first.
   */
  readonly notes: readonly string[];
  /** The time of the failure, in milliseconds of virtual time. */
  readonly at: number;
  /** The last events before the failure, in order. */
  readonly events: readonly string[];
  /**
   * The injected faults (from the `faults` option) that are needed to reproduce the failure. If you
   * set `shrink: false`, all injected faults are listed. If the failure is a difference between two
   * runs of the same seed (see the `twice` option), the list is empty.
   */
  readonly faults: readonly string[];
  /** The call or command that repeats the run. */
  readonly repeat: string;
  /** The seed that failed. */
  readonly seed: number;
  /**
   * The source of the failure, which is one of the following:
   *
   * - `scenario`: the scenario itself.
   * - A node, such as `node a`.
   * - The name of a failed check.
   * - `hang`: the run did not finish.
   * - `real world`: the code used a real timer, real I/O or real randomness.
   * - `twice`: two runs of the same seed differed.
   */
  readonly source: string;
  /** A token that identifies this run. Pass it as the `replay` option to repeat the run. */
  readonly token: string;

  /** @internal */
  constructor(details: SimFailureDetails, advice: readonly string[] = []) {
    super(messageOf(details, advice), { cause: details.cause });
    this.at = details.at;
    this.events = details.events;
    this.faults = details.faults;
    this.notes = [...advice, ...(details.notes ?? [])];
    this.repeat = details.repeat;
    this.seed = details.seed;
    this.source = details.source;
    this.token = details.token;
  }
}

function messageOf(details: SimFailureDetails, advice: readonly string[]): string {
  const { at, cause, events, faults, notes = [], repeat, seed, source } = details;
  // Protocol events explain only the failure of a built-in check.
  const isCheck = !/^(scenario|node .*|hang|real world|twice)$/.test(source);
  const what = describeEach(cause, Infinity, (it) => (isError(it) ? it.message : String(it)));
  return [
    `Seed ${seed} failed after ${formatMs(at)} (${source}): ${what}`,
    ...advice,
    ...(faults.length > 0 ? ['Faults:', ...indented(faults)] : []),
    ...(notes.length > 0 ? ['Log and requests:', ...indented(notes)] : []),
    ...(isCheck && events.length > 0 ? ['Last events:', ...indented(events.slice(-shownMax))] : []),
    `To reproduce: ${repeat}`,
  ].join('\n');
}

function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}

recognizeAcrossCopies({
  SimDifferenceError,
  SimFailure,
  SimGoalsError,
  SimHangError,
  SimTimeoutError,
});
