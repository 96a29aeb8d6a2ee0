/** Serializes a trace as newline-delimited JSON. */

import { printableJson } from '../../peer/api/printable.ts';
import type { Trace } from './trace-event.ts';

/**
 * Serializes a trace as newline-delimited JSON, one event per line. Every line ends with a newline,
 * and `Infinity` is written as `null`.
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
