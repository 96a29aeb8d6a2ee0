/**
 * Puts the events of real processes on one time scale. Within a process, only the monotonic clock
 * counts, because the wall clock can jump. Each process thus has one offset to the shared scale.
 */

import type { RecordedStep } from './trace-event.ts';

type TimeOf = (event: RecordedStep) => number;

/**
 * A process's median offset ignores a wrong clock at startup. However, if all clocks are set at
 * once, one median can come from before that jump, and a second one from after it. The first
 * readings then agree better, so the frames decide between the two.
 *
 * @param logs the events of each process
 * @param senders for each event that receives a frame, the event that sent it
 */
export function alignClocks(
  logs: readonly (readonly RecordedStep[])[],
  senders: ReadonlyMap<RecordedStep, RecordedStep>,
): TimeOf {
  const processes = new Map<RecordedStep, number>();
  for (const [index, log] of logs.entries()) for (const event of log) processes.set(event, index);
  const withOffsets = (offsets: readonly (number | undefined)[]): TimeOf => {
    return (event) => event.now + (offsets[processes.get(event) ?? 0] ?? 0);
  };
  const readings = logs.map((log) => Float64Array.from(log, ({ now, wall }) => wall - now));
  const byFirst = withOffsets(readings.map((offsets) => offsets[0]));
  const byMedian = withOffsets(readings.map((offsets) => offsets.sort()[offsets.length >> 1]));
  return errorOf(byFirst, senders) < errorOf(byMedian, senders) ? byFirst : byMedian;
}

/** Returns the longest time by which a frame would have arrived before it was sent. */
function errorOf(timeOf: TimeOf, senders: ReadonlyMap<RecordedStep, RecordedStep>): number {
  let error = 0;
  for (const [event, sender] of senders) error = Math.max(error, timeOf(sender) - timeOf(event));
  return error;
}
