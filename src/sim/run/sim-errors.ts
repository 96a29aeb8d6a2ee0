/** The errors of a simulation. */

import { isError } from '../../peer/api/words.ts';
import { formatMs } from './waits.ts';

/** A wait of the scenario timed out, in virtual time. */
export class SimTimeoutError extends Error {
  override readonly name = 'SimTimeoutError';
  /** Stable: branch on this rather than on the message. */
  readonly code = 'ERR_SIM_TIMEOUT';
}

/**
 * The run hung: it reached a limit, or no event was left, before the scenario ended. The message
 * lists the pending waits.
 */
export class SimHangError extends Error {
  override readonly name = 'SimHangError';
  /** Stable: branch on this rather than on the message. */
  readonly code = 'ERR_SIM_HANG';
  /** The pending waits, each with its start time and its place in the code. */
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

/** Two runs of one seed were not the same: the scenario depends on something besides the seed. */
export class SimDifferenceError extends Error {
  override readonly name = 'SimDifferenceError';
  /** Stable: branch on this rather than on the message. */
  readonly code = 'ERR_SIM_DIFFERENCE';
}

/** At least one goal was not reached by any seed. */
export class SimGoalsError extends Error {
  override readonly name = 'SimGoalsError';
  /** Stable: branch on this rather than on the message. */
  readonly code = 'ERR_SIM_GOALS';
  /** The goals, sorted. */
  readonly goals: readonly string[];

  /** @internal */
  constructor(goals: readonly string[], seeds: number) {
    const names = goals.map((goal) => JSON.stringify(goal)).join(', ');
    const runs = seeds === 1 ? 'one seed' : `${seeds} seeds`;
    super(`Goals not reached in ${runs}: ${names}. Run more seeds, or change the scenario.`);
    this.goals = goals;
  }
}

/** The fields of a {@link SimFailure}. */
export interface SimFailureDetails {
  /** The time of the failure, in milliseconds of virtual time. */
  readonly at: number;
  /** What went wrong: the scenario's own error, or what a check found. */
  readonly cause: unknown;
  /** The last events before the failure, in order. */
  readonly events: readonly string[];
  /**
   * The faults of the option `faults` that the failure needs; all with `shrink: false`. Empty if
   * `source` is `twice`.
   */
  readonly faults: readonly string[];
  /** Says how to repeat the run. */
  readonly repeat: string;
  /** The seed that failed. */
  readonly seed: number;
  /** What failed: `scenario`, `node a`, `hang`, `real world`, `twice`, or a check's name. */
  readonly source: string;
  /** Identifies this run. Pass it as the option `replay` to repeat the run. */
  readonly token: string;
}

/** How many of the last events a message shows. */
const shownMax = 12;

/** A run of a simulation failed; the message says how to repeat it. */
export class SimFailure extends Error implements Omit<SimFailureDetails, 'cause'> {
  override readonly name = 'SimFailure';
  /** Stable: branch on this rather than on the message. */
  readonly code = 'ERR_SIM_FAILURE';
  /** The time of the failure, in milliseconds of virtual time. */
  readonly at: number;
  /** The last events before the failure, in order. */
  readonly events: readonly string[];
  /**
   * The faults of the option `faults` that the failure needs; all with `shrink: false`. Empty if
   * `source` is `twice`.
   */
  readonly faults: readonly string[];
  /** Says how to repeat the run. */
  readonly repeat: string;
  /** The seed that failed. */
  readonly seed: number;
  /** What failed: `scenario`, `node a`, `hang`, `real world`, `twice`, or a check's name. */
  readonly source: string;
  /** Identifies this run. Pass it as the option `replay` to repeat the run. */
  readonly token: string;

  /** @internal */
  constructor(details: SimFailureDetails) {
    super(messageOf(details), { cause: details.cause });
    this.at = details.at;
    this.events = details.events;
    this.faults = details.faults;
    this.repeat = details.repeat;
    this.seed = details.seed;
    this.source = details.source;
    this.token = details.token;
  }
}

function messageOf({ at, cause, events, faults, repeat, seed, source }: SimFailureDetails): string {
  const what = isError(cause) ? cause.message : String(cause);
  return [
    `Seed ${seed} fails after ${formatMs(at)} (${source}): ${what}`,
    ...(faults.length > 0 ? ['Faults:', ...indented(faults)] : []),
    ...(events.length > 0 ? ['Last events:', ...indented(events.slice(-shownMax))] : []),
    `Repeat it: ${repeat}`,
  ].join('\n');
}

function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}
