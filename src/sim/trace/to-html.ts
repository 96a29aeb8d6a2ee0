/** Renders a trace as a self-contained HTML page that works offline. */

import { printable } from '../../peer/api/printable.ts';
import { knownOptions } from '../input/argument-checks.ts';
import type { TraceReport } from './check-trace.ts';
import { linesOfEvent } from './describe-event.ts';
import { script, style } from './page/built.js';
import type { PageData } from './page/page-data.ts';
import { type Timeline, type TimelineEvent, timelineOf } from './timeline.ts';
import { isPeerEvent, type Trace, type WorldEvent } from './trace-event.ts';

/** Options for {@link traceToHtml}. */
export interface HtmlOptions {
  /**
   * The title of the page.
   *
   * @default 'Trace'
   */
  readonly title?: string | undefined;
  /**
   * The result of `checkTrace` for this trace. The page shows each finding next to its event, and
   * lists anything that could not be checked. If you omit this option, the page marks the trace as
   * not checked.
   *
   * @default none
   */
  readonly report?: TraceReport | undefined;
}

/**
 * Renders a trace as a self-contained HTML page.
 *
 * For a simulation's trace, the page shows requests and locks, and opens at the failure or the last
 * fault.
 *
 * @returns the HTML, which you can write to a file and open in a browser
 * @example
 * ```ts
 * import { runSim, traceToHtml } from 'lockmesh/sim';
 *
 * let html = ''; // write it to a file
 * await runSim({ trace: (trace) => (html = traceToHtml(trace, { title: 'One grant' })) }, (sim) =>
 *   sim.node('a').peer.withLock('import', () => {}),
 * );
 * console.log(html.includes('One grant')); // => true
 * ```
 */
export function traceToHtml(trace: Trace, options: HtmlOptions = {}): string {
  knownOptions('draw trace', options, ['report', 'title']);
  const timeline = timelineWithRequests(withFindings(trace, options.report));
  const title = escaped(options.title ?? 'Trace');
  const shown = (_: string, each: unknown) => (typeof each === 'string' ? printable(each) : each);
  // Escape "<" so that the data cannot close its script element.
  const json = JSON.stringify(dataOf(timeline), shown).replace(/</g, '\\u003c');
  return `<!doctype html>
<html lang="en" data-theme="light">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<title>${title}</title>
<style>${style}</style>
</head>
<body>
${headerOf(timeline, title, options.report)}
<div id="notes"><div id="why"></div>${notCheckedNotesOf(options.report)}</div>
<main>
<div id="stage"><canvas id="overview" aria-hidden="true"></canvas>
<div id="scroll"><canvas id="chart" tabindex="0" aria-label="Events of each peer"></canvas></div>
</div>
<aside id="details" aria-live="polite"></aside>
</main>
${footer}
<script type="application/json" id="data">${json}</script>
<script>${script}</script>
</body>
</html>
`;
}

const policy = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'";

/** Inserts each finding as a violation, directly after its event. */
function withFindings(trace: Trace, report: TraceReport | undefined): Trace {
  const findings = report?.findings ?? [];
  const ids = new Set(findings.map(({ event }) => event));
  return trace.flatMap((event) => {
    if (!ids.delete(event.id)) return event;
    const found = findings.flatMap(({ check, event: cause, message }, index): WorldEvent[] => {
      const place = { id: `finding:${index + 1}`, cause, at: event.at ?? 0 };
      return cause === event.id ? [{ type: 'violation', check, message, ...place }] : [];
    });
    return [event, ...found];
  });
}

/** Builds a timeline in which each request is an event in its machine's lane. */
function timelineWithRequests(trace: Trace): Timeline {
  // A request passes through `timelineOf` as an instant fault, which has the same fields.
  const hosts = new Map<string, string>();
  const expanded = trace.flatMap((event) => {
    const requests = event.type === 'violation' ? [] : (event.requests ?? []);
    const added = requests.map(({ at, host, what }): WorldEvent => {
      const id = `request:${hosts.size + 1}`;
      hosts.set(id, host);
      return { type: 'fault', phase: 'once', fault: 0, id, cause: null, at, what, hosts: [host] };
    });
    return [event, ...added];
  });
  const timeline = timelineOf(expanded);
  const events = timeline.events.map((each): TimelineEvent => {
    const host = hosts.get(each.event.id);
    return host ? { ...each, kind: 'request', lane: timeline.lanes.indexOf(host) } : each;
  });
  const faults = timeline.faults.filter(({ from }) => events[from]?.kind === 'fault');
  return { ...timeline, events, faults };
}

/**
 * Returns the event at which the page opens: the failure, or else the last fault. A scenario
 * usually asserts long after a request has done the damage, so the last fault also stands in for
 * that failure.
 */
function focusOf({ events }: Timeline): number {
  const failure = events.findIndex(({ kind }) => kind === 'violation');
  const fault = events.findLastIndex(({ kind }) => kind === 'fault');
  const event = events[failure]?.event;
  const hasRequests = events.some(({ kind }) => kind === 'request');
  const isPrecise = event?.type === 'violation' && (event.check !== 'scenario' || !hasRequests);
  return isPrecise || fault < 0 ? failure : fault;
}

/** Returns the CSS class and the text of the verdict label in the header. */
function verdictOf(
  { events }: Timeline,
  report: TraceReport | undefined,
): readonly [string, string] {
  const isBroken = report?.findings.length || events.some(({ kind }) => kind === 'violation');
  if (isBroken) return ['broken', 'A check failed'];
  if (report === undefined) return ['open', 'Not checked'];
  return report.unjudged.length > 0 ? ['open', 'Not fully checked'] : ['sound', 'No violations'];
}

function notCheckedNotesOf(report: TraceReport | undefined): string {
  return (report?.unjudged ?? []).map((why) => `<p>Not checked: ${escaped(why)}</p>`).join('');
}

function headerOf(timeline: Timeline, title: string, report: TraceReport | undefined): string {
  const { lanes, resources } = timeline;
  const verdict = verdictOf(timeline, report);
  const names = resources.map(
    (name, index) => `<option value="${index}">${escaped(name)}</option>`,
  );
  return `<header>
<h1>${title}</h1>
<span class="verdict ${verdict[0]}">${verdict[1]}</span>
<span class="count">${lanes.length} peers</span><span class="count" id="shown"></span>
<div class="controls">
<select id="resource" aria-label="Resource">
<option value="-1">All resources</option>${names.join('')}
</select>
<button type="button" id="keepAlives" aria-pressed="false">Keep-alives</button>
<button type="button" id="axis" aria-pressed="false">Proportional time</button>
<button type="button" id="out" aria-label="Zoom out">−</button>
<button type="button" id="in" aria-label="Zoom in">+</button>
<button type="button" id="fit">Fit</button>
<button type="button" id="dark" aria-pressed="false">Dark</button>
</div>
</header>`;
}

const legend: readonly (readonly [string, string, string])[] = [
  ['call', '', 'API call'],
  ['request', '', 'request'],
  ['granted', '', 'granted'],
  ['failed', '', 'failed'],
  ['lost', '', 'lost'],
  ['heard', '', 'message sent or received'],
  ['link', '', 'connection opened or closed'],
  ['life', 'box', 'process started or exited'],
  ['fault', 'box', 'fault'],
  ['violation', 'box', 'check failed'],
];

const keys = `<span class="keys"><kbd>←</kbd> <kbd>→</kbd> step,
<kbd>↑</kbd> <kbd>↓</kbd> step within a lane, <kbd>c</kbd> go to cause,
<kbd>v</kbd> go to violation, <kbd>+</kbd> <kbd>−</kbd> zoom, <kbd>0</kbd> fit</span>`;

const shapes = legend.map(([color, shape, text]) => {
  return `<span><i class="${shape}" style="background: var(--${color})"></i>${text}</span>`;
});

const footer = `<footer>${shapes.join('')}${keys}</footer>`;

function dataOf(timeline: Timeline): PageData {
  const { lanes, resources, messages, holds, faults } = timeline;
  const kinds = [...new Set(timeline.events.map(({ kind }) => kind))];
  const indices = new Map(resources.map((name, index) => [name, index]));
  const numbered = (names: readonly string[]): readonly number[] => {
    return names.map((name) => indices.get(name) ?? -1);
  };
  const events = timeline.events.map((each) => {
    const { at, lane, kind, title, cause } = each;
    const lines = linesOfEvent(each.event);
    const about = { resources: numbered(each.resources), facts: factsOf(each) };
    const { id } = each.event;
    return { id, at: rounded(at), lane, kind: kinds.indexOf(kind), title, lines, cause, ...about };
  });
  return {
    lanes,
    resources,
    kinds,
    focus: focusOf(timeline),
    events,
    faults,
    messages: messages.map((each) => ({ ...each, resources: numbered(each.resources) })),
    holds: holds.map(({ resource, token, ...hold }) => {
      return { ...hold, resource: indices.get(resource) ?? -1, token: String(token) };
    }),
  };
}

/** Returns the rows of the details panel for an event. */
function factsOf({ event, resources }: TimelineEvent): readonly (readonly [string, string])[] {
  if (!isPeerEvent(event)) return event.type === 'fault' ? [['hosts', event.hosts.join(' ')]] : [];
  const clock = Object.entries(event.clock).map(([process, count]) => `${process} ${count}`);
  return [
    ['process', event.process],
    ['monotonic', `${event.now} ms`],
    ['wall', `${event.wall} ms`],
    ...(resources.length === 0 ? [] : [['resources', resources.join(', ')] as const]),
    ['clock', clock.join(', ')],
  ];
}

function rounded(ms: number): number {
  return Math.round(ms * 1_000) / 1_000;
}

function escaped(text: string): string {
  return printable(text).replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
}
