/** Renders a trace as a Mermaid sequence diagram. */

import { printable } from '../../peer/api/printable.ts';
import { knownOptions, numberOf } from '../input/argument-checks.ts';
import { type TimelineEvent, timelineOf } from './timeline.ts';
import type { Trace } from './trace-event.ts';

/** Options for {@link traceToMermaid}. */
export interface MermaidOptions {
  /**
   * Maximum number of events to draw. If the trace is longer, only its last events are drawn. If
   * you raise this limit above the default, the diagram may be too large for most code hosting
   * sites to render.
   *
   * @default 150
   */
  readonly last?: number | undefined;
}

/** The kinds of events that become notes. Messages become arrows. */
const noted = new Set(['call', 'failed', 'fault', 'granted', 'life', 'lost', 'violation']);

/**
 * Renders the last events of a trace as a Mermaid sequence diagram.
 *
 * @returns the Mermaid source of the `sequenceDiagram`
 * @example
 * ```ts
 * import { runSim, traceToMermaid } from 'lockmesh/sim';
 *
 * let diagram = ''; // paste it into a Markdown page
 * await runSim({ trace: (trace) => (diagram = traceToMermaid(trace)) }, (sim) =>
 *   sim.node('a').peer.withLock('import', () => {}),
 * );
 * console.log(diagram.includes('prepare import')); // => true
 * ```
 */
export function traceToMermaid(trace: Trace, options: MermaidOptions = {}): string {
  knownOptions('draw trace', options, ['last']);
  numberOf('draw trace', options.last ?? 0, { what: 'last', least: 0, most: Infinity });
  const timeline = timelineOf(trace);
  const messages = new Map(timeline.messages.map((each) => [each.to, each]));
  const lanes = timeline.lanes.map((lane) => lane.replace(/\W/g, '_'));
  const allLanes = lanes.length > 1 ? `${lanes[0]},${lanes.at(-1)}` : lanes.join();
  const lines: string[] = [];
  let drawnAt: number | undefined;
  const draw = (at: number, line: string): void => {
    const seconds = (at - (drawnAt ?? at)) / 1_000;
    if (seconds >= 1) lines.push(`note over ${allLanes}: ${seconds.toFixed(1)} s later`);
    drawnAt = at;
    lines.push(line);
  };
  for (const [index, event] of timeline.events.entries()) {
    const { at, kind, lane } = event;
    const message = messages.get(index);
    const from = message && lanes[timeline.events[message.from]?.lane ?? -1];
    if (from !== undefined && message?.isKeepAlive === false) {
      const label = [message.label, ...message.resources].join(' ');
      draw(at, `${from}->>${lanes[lane]}: ${escaped(label)}`);
    }
    if (noted.has(kind))
      draw(at, `note over ${lanes[lane] ?? allLanes}: ${escaped(noteOf(event))}`);
  }
  const cut = lines.length - (options.last ?? 150);
  if (cut > 0) lines.splice(0, cut, `note over ${allLanes}: ${cut} earlier events omitted`);
  const participants = lanes.map((lane) => `participant ${lane}`);
  return `${['sequenceDiagram', ...participants, ...lines].join('\n  ')}\n`;
}

/** Returns an event's note. A grant omits the frame that caused it, which an arrow shows. */
function noteOf({ event, kind, title }: TimelineEvent): string {
  if (kind !== 'granted' || event.type !== 'step' || event.input.type !== 'frame') return title;
  const grants = event.outputs.filter((output) => output.type === 'granted');
  return grants.map(({ claim, token }) => `claim ${claim} granted, token ${token}`).join('; ');
}

function escaped(text: string): string {
  return printable(text)
    .replace(/\s+/g, ' ')
    .replace(/[;#:<>]/g, (sign) => `#${sign.charCodeAt(0)};`);
}
