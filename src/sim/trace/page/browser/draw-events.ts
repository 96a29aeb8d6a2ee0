/** Draws the trace viewer's message arrows, events, selection, lane labels and overview. */

import type { EventKind } from '../../describe-event.ts';
import type { PageEvent, PageMessage } from '../page-data.ts';
import {
  axisHeight,
  type Context,
  colorOf,
  colorOfLane,
  laneY,
  overview,
  resize,
  rowY,
} from './canvas.ts';
import {
  eventAt,
  faults,
  firstShownAt,
  gutter,
  holds,
  incoming,
  kindOf,
  lanes,
  lastPlace,
  matchesResource,
  messages,
  outgoing,
  placeAt,
  placeOf,
  resources,
  rows,
  settings,
  shown,
  shownAt,
  view,
  violations,
  xOf,
} from './model.ts';

export function drawMessages(context: Context): void {
  const chosen = new Set<PageMessage>();
  if (view.selected >= 0) {
    const arrived = incoming.get(view.selected);
    if (arrived !== undefined) chosen.add(arrived);
    for (const message of outgoing.get(view.selected) ?? []) chosen.add(message);
  }
  const visible = messages.filter((message) => {
    if (
      message.isKeepAlive
        ? !settings.keepAlives || settings.resource >= 0
        : !matchesResource(message)
    ) {
      return chosen.has(message);
    }
    return xOf(placeOf(message.to)) >= gutter && xOf(placeOf(message.from)) <= view.width;
  });
  context.lineWidth = visible.length > 1500 ? 0.5 : 1;
  context.globalAlpha = Math.max(0.12, Math.min(0.9, 600 / visible.length));
  context.strokeStyle = colorOf('arrow');
  context.beginPath();
  for (const message of visible) line(context, message);
  context.stroke();
  context.globalAlpha = 1;
  if (visible.length < 400)
    for (const message of visible) drawArrowhead(context, message, colorOf('arrow'));
  if (view.scale >= 26 || (settings.axis === 'time' && visible.length < 60)) {
    labelMessages(context, visible);
  }
  context.lineWidth = 2;
  context.strokeStyle = colorOf('accent');
  context.beginPath();
  for (const message of chosen) line(context, message);
  context.stroke();
  for (const message of chosen) drawArrowhead(context, message, colorOf('accent'));
}

function line(context: Context, { from, to }: PageMessage): void {
  context.moveTo(xOf(placeOf(from)), laneY(eventAt(from).lane));
  context.lineTo(xOf(placeOf(to)), laneY(eventAt(to).lane));
}

function drawArrowhead(context: Context, { from, to }: PageMessage, color: string): void {
  const x = xOf(placeOf(to));
  const y = laneY(eventAt(to).lane);
  const angle = Math.atan2(y - laneY(eventAt(from).lane), x - xOf(placeOf(from)));
  context.save();
  context.translate(x, y);
  context.rotate(angle);
  context.fillStyle = color;
  context.beginPath();
  context.moveTo(-5, 0);
  context.lineTo(-13, -4);
  context.lineTo(-13, 4);
  context.fill();
  context.restore();
}

/** Draws a label near the middle of each arrow, unless it would overlap a previous label. */
function labelMessages(context: Context, visible: readonly PageMessage[]): void {
  context.font = '10.5px system-ui, sans-serif';
  context.textAlign = 'center';
  context.textBaseline = 'middle';
  const taken: [x: number, y: number, width: number][] = [];
  for (const { from, to, label } of visible) {
    const x = xOf(placeOf(from)) * 0.45 + xOf(placeOf(to)) * 0.55;
    const y = laneY(eventAt(from).lane) * 0.45 + laneY(eventAt(to).lane) * 0.55;
    const width = context.measureText(label).width + 8;
    const isFree = taken.every(([left, top, wide]) => {
      return Math.abs(left - x) > (wide + width) / 2 || Math.abs(top - y) > 14;
    });
    if (!isFree || x < gutter) continue;
    taken.push([x, y, width]);
    context.fillStyle = colorOf('paper');
    context.globalAlpha = 0.88;
    context.fillRect(x - width / 2, y - 7, width, 14);
    context.globalAlpha = 1;
    context.fillStyle = colorOf('soft');
    context.fillText(label, x, y + 0.5);
  }
}

const majorKinds = new Set<EventKind>(['call', 'granted', 'failed', 'lost', 'life', 'request']);

export function drawEvents(context: Context): void {
  const start = firstShownAt(placeAt(gutter - 10));
  const radius = Math.max(1.5, Math.min(5, view.scale * 0.4 + 1));
  const ends = new Map<number, number>();
  for (let position = start; position < shown.length; position++) {
    const index = shownAt(position);
    const event = eventAt(index);
    const x = xOf(placeOf(index));
    if (x > view.width + 10) break;
    if (event.lane < 0) continue;
    const kind = kindOf(event);
    const y = laneY(event.lane);
    const size = majorKinds.has(kind) ? radius + 1.5 : radius;
    context.fillStyle = colorOf(kind);
    context.beginPath();
    if (kind === 'life') context.rect(x - size, y - size, 2 * size, 2 * size);
    else context.arc(x, y, size, 0, 2 * Math.PI);
    context.fill();
    if (!majorKinds.has(kind) || view.scale < 3) continue;
    // Requests are labeled below their lane, so that protocol events do not crowd them out.
    const titleY = kind === 'request' ? y + 32 : y;
    const previousEnd = ends.get(titleY) ?? Number.NEGATIVE_INFINITY;
    ends.set(titleY, drawTitle(context, { event, kind, x, y: titleY, previousEnd }));
  }
  if (view.selected >= 0 && eventAt(view.selected).lane >= 0)
    drawSelectionRing(context, view.selected);
}

interface Title {
  readonly event: PageEvent;
  readonly kind: EventKind;
  readonly x: number;
  readonly y: number;
  /** The x coordinate at which the lane's previous title ends. */
  readonly previousEnd: number;
}

/** Draws an event's title above its lane if there is room. Returns the new `previousEnd`. */
function drawTitle(context: Context, { event, kind, x, y, previousEnd }: Title): number {
  context.font = '500 11px system-ui, sans-serif';
  const text = truncate(event.title, 44);
  const width = context.measureText(text).width;
  if (x - 4 < previousEnd) return previousEnd;
  context.textAlign = 'left';
  context.textBaseline = 'bottom';
  context.fillStyle = colorOf('paper');
  context.globalAlpha = 0.8;
  context.fillRect(x - 6, y - 23, width + 4, 14);
  context.globalAlpha = 1;
  context.fillStyle = colorOf(kind);
  context.fillText(text, x - 4, y - 10);
  return x + width + 8;
}

function drawSelectionRing(context: Context, index: number): void {
  context.strokeStyle = colorOf('accent');
  context.lineWidth = 2.5;
  context.beginPath();
  context.arc(xOf(placeOf(index)), laneY(eventAt(index).lane), 9, 0, 2 * Math.PI);
  context.stroke();
}

export function drawViolations(context: Context, height: number): void {
  for (const index of violations) {
    const x = xOf(placeOf(index));
    if (x < gutter || x > view.width) continue;
    context.strokeStyle = colorOf('violation');
    context.lineWidth = 2;
    context.beginPath();
    context.moveTo(x, axisHeight);
    context.lineTo(x, height);
    context.stroke();
    const [text = ''] = eventAt(index).title.split(':');
    context.font = '600 11px system-ui, sans-serif';
    const width = context.measureText(text).width + 12;
    const left = Math.min(x, view.width - width);
    context.fillStyle = colorOf('violation');
    context.fillRect(left, axisHeight - 2, width, 18);
    context.fillStyle = colorOf('paper');
    context.textAlign = 'left';
    context.textBaseline = 'middle';
    context.fillText(text, left + 6, axisHeight + 7.5);
  }
}

export function drawGutter(context: Context, height: number): void {
  context.fillStyle = colorOf('panel');
  context.fillRect(0, 0, gutter, height);
  context.fillStyle = colorOf('line');
  context.fillRect(gutter - 1, 0, 1, height);
  context.textAlign = 'right';
  context.textBaseline = 'middle';
  context.font = '600 13px system-ui, sans-serif';
  for (const [lane, id] of lanes.entries()) {
    const y = laneY(lane);
    context.fillStyle = colorOf('ink');
    context.fillText(shortenId(id), gutter - 14, y);
    context.fillStyle = colorOfLane(lane);
    context.fillRect(gutter - 7, y - 10, 4, 20);
  }
  context.fillStyle = colorOf('soft');
  context.font = '11px system-ui, sans-serif';
  if (rows.length > 0) context.fillText('held by', gutter - 10, rowY(0) - 20);
  context.font = '12px system-ui, sans-serif';
  context.fillStyle = colorOf('ink');
  rows.forEach((resource, row) => {
    context.fillText(truncate(resources[resource] ?? '', 12), gutter - 10, rowY(row));
  });
}

/** Shortens a long peer id to its suffix, because ids with `discover` differ only at the end. */
function shortenId(id: string): string {
  return id.length > 9 ? `…${id.slice(-6)}` : id;
}

function truncate(text: string, most: number): string {
  return text.length > most ? `${text.slice(0, most - 1)}…` : text;
}

/**
 * Draws the whole trace in miniature: faults, held locks, major events, violations and the visible
 * range.
 */
export function drawOverview(): void {
  const width = view.width;
  const height = 46;
  const context = resize(overview, width, height);
  context.fillStyle = colorOf('panel');
  context.fillRect(0, 0, width, height);
  const xIn = (place: number) => (place / lastPlace()) * width;
  context.fillStyle = colorOf('fault');
  for (const { from, to } of faults.filter((fault) => fault.lanes.length > 0)) {
    const left = xIn(placeOf(from));
    context.fillRect(left, 0, Math.max(1, xIn(placeOf(to)) - left), 3);
  }
  for (const hold of holds) {
    const row = rows.indexOf(hold.resource);
    if (row < 0 || row > 3) continue;
    const left = xIn(placeOf(hold.from));
    context.fillStyle = colorOfLane(hold.lane);
    context.fillRect(left, 6 + row * 6, Math.max(1, xIn(placeOf(hold.to)) - left), 4);
  }
  for (const index of shown) {
    const kind = kindOf(eventAt(index));
    if (!majorKinds.has(kind)) continue;
    context.fillStyle = colorOf(kind);
    context.fillRect(xIn(placeOf(index)), height - 12, 1.5, 8);
  }
  context.fillStyle = colorOf('violation');
  for (const index of violations) {
    context.fillRect(Math.min(width - 3, xIn(placeOf(index))), 0, 3, height);
  }
  const left = Math.max(1, xIn(placeAt(gutter)));
  const right = Math.min(width - 1, xIn(placeAt(width)));
  context.strokeStyle = colorOf('accent');
  context.lineWidth = 2;
  context.strokeRect(left, 1, right - left, height - 2);
}
