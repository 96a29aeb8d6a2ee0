/**
 * Judges a trace: runs the core again on what was recorded of each peer and compares what it asks
 * for, and has the recorded steps looked at by the checkers of the simulator.
 */

import { Replay } from './replay.ts';
import { isTimed } from './times.ts';
import type { Trace } from './trace-event.ts';
import type { TraceReport } from './trace-report.ts';

/** Options of {@link checkTrace}. */
export interface CheckTraceOptions {
  /**
   * The maximum difference between the wall clocks of two machines, in milliseconds. In a trace
   * without true time, two holders are reported only if they overlap by more than this. A larger
   * value misses short overlaps. A smaller value can report clock differences as overlaps.
   *
   * @default 100, or 0 if the trace has true time
   */
  readonly clockSkew?: number | undefined;
  /**
   * Guarantees to skip, because the run did not meet their assumptions. `exclusion` assumes that
   * clocks run at about the same rate. `tokens` assumes that voters keep their state.
   *
   * @default none
   */
  readonly without?: readonly ('exclusion' | 'tokens')[] | undefined;
}

/** Of the clocks of machines that keep their time by the network. */
const clockSkewMs = 100;

/**
 * Checks a trace. Replays the recorded inputs of each peer, compares the outputs with the recorded
 * outputs, and runs the simulator's checks on each step.
 *
 * @throws `TypeError` for invalid options
 */
export function checkTrace(trace: Trace, options: CheckTraceOptions = {}): TraceReport {
  const skewMs = options.clockSkew ?? (isTimed(trace) ? 0 : clockSkewMs);
  if (!(skewMs >= 0)) {
    const wanted = 'clockSkew must be 0 or more ms';
    throw new TypeError(`Cannot check trace: ${wanted}, received ${options.clockSkew}`);
  }
  const replay = new Replay(trace, { skewMs, without: options.without ?? [] });
  return replay.run();
}
