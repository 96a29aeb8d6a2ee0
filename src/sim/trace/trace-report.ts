/**
 * What comes of judging a trace.
 */

/** A problem that `checkTrace` found. */
export interface TraceFinding {
  /** The check that found the problem. `replay` means that the replay differs from the record. */
  readonly check: string;
  /** The id of the event. */
  readonly event: string;
  readonly message: string;
}

/** The result of `checkTrace`. */
export interface TraceReport {
  /** The problems, in order. Empty if the checked steps follow the protocol. */
  readonly findings: readonly TraceFinding[];
  /** How many steps were replayed and compared. */
  readonly compared: number;
  /** How many grants were checked. */
  readonly grants: number;
  /** The parts that could not be checked, and why. */
  readonly unjudged: readonly string[];
}
