/** Exports a trace for the ShiViz visualizer (https://bestchai.bitbucket.io/shiviz). */

import { printable } from '../../peer/api/printable.ts';
import { kindOf, titleOf } from '../trace/describe-event.ts';
import { isPeerEvent, type Trace } from '../trace/trace-event.ts';

const header = '(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)';

/**
 * Writes a trace for ShiViz.
 *
 * @deprecated Use `traceToHtml`.
 * @returns the contents of a ShiViz log file, without lease renewals
 */
export function traceToShiviz(trace: Trace): string {
  const lines = [header, ''];
  // ShiViz allows no gaps in a vector clock, so hidden events must not be counted. For each
  // process, this maps a count of all events to the count of shown events.
  const shown = new Map<string, number[]>();
  for (const event of trace.filter(isPeerEvent)) {
    if (kindOf(event) === 'quiet') continue;
    const own = shown.get(event.process) ?? [0];
    const before = own.at(-1) ?? 0;
    while (own.length < (event.clock[event.process] ?? 0)) own.push(before);
    own.push(before + 1);
    shown.set(event.process, own);
    const clock: Record<string, number> = {};
    for (const [process, seen] of Object.entries(event.clock)) {
      const counts = shown.get(process);
      const count = counts?.[seen] ?? counts?.at(-1) ?? 0;
      if (count > 0) clock[printable(process)] = count;
    }
    const at = event.at === undefined ? `${event.wall} wall` : `${event.at} ms`;
    lines.push(`${printable(event.process)} ${JSON.stringify(clock)}`);
    lines.push(`${at}: ${printable(titleOf(event)).replace(/\s+/g, ' ')}`);
  }
  return `${lines.join('\n')}\n`;
}
