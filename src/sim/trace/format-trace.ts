/** Writes a trace as text. */

import { printableJson } from '../../peer/api/printable.ts';
import type { Trace } from './trace-event.ts';

/**
 * Returns one line of JSON for each event, each with a newline. `Infinity` becomes `null`.
 *
 * @example
 * ```ts
 * import { formatTrace, runSim } from 'lockmesh/sim';
 *
 * await runSim({ trace: (trace) => console.log(formatTrace(trace)) }, async (sim) => {
 *   await sim.node('a').peer.acquire('import');
 * });
 * ```
 */
export function formatTrace(trace: Trace): string {
  return trace.map((event) => `${printableJson(event)}\n`).join('');
}
