/** Draws the visible part of the trace on the viewer's canvas, skipping off-screen events. */

import { formatMs } from '../../../../peer/api/words.ts';
import type { TimelineFault } from '../../timeline.ts';
import type { PageHold } from '../page-data.ts';
import {
  axisHeight,
  type Context,
  chart,
  colorOf,
  colorOfLane,
  laneGap,
  laneY,
  resize,
  rowY,
} from './canvas.ts';
import {
  drawEvents,
  drawGutter,
  drawMessages,
  drawOverview,
  drawViolations,
} from './draw-events.ts';
import { byId } from './elements.ts';
import {
  arrangeRows,
  eventAt,
  faults,
  firstShownAt,
  gutter,
  holds,
  lanes,
  lastPlace,
  placeAt,
  placeOf,
  rows,
  settings,
  shown,
  shownAt,
  view,
  xOf,
} from './model.ts';

export function drawAll(): void {
  const box = byId('scroll');
  view.width = box.clientWidth;
  view.height = box.clientHeight;
  arrangeRows();
  const height = Math.max(view.height, rowY(rows.length) + 14);
  const context = resize(chart, view.width, height);
  context.fillStyle = colorOf('paper');
  context.fillRect(0, 0, view.width, height);
  drawBands(context, height);
  drawAxis(context, height);
  drawFaults(context);
  drawLanes(context);
  drawHolds(context);
  drawMessages(context);
  drawEvents(context);
  drawViolations(context, height);
  drawGutter(context, height);
  drawOverview();
}

function drawBands(context: Context, height: number): void {
  context.fillStyle = colorOf('band');
  for (let lane = 0; lane < lanes.length; lane += 2) {
    context.fillRect(0, laneY(lane) - laneGap() / 2, view.width, laneGap());
  }
  context.fillStyle = colorOf('panel');
  const top = rowY(0) - 22;
  if (rows.length > 0) context.fillRect(0, top, view.width, height - top);
}

function drawAxis(context: Context, height: number): void {
  context.font = '11px system-ui, sans-serif';
  context.textAlign = 'center';
  context.textBaseline = 'middle';
  context.fillStyle = colorOf('soft');
  context.strokeStyle = colorOf('line');
  context.lineWidth = 1;
  const step = 130 / view.scale;
  const first = Math.floor(placeAt(gutter) / step);
  for (let tick = first; xOf(tick * step) < view.width; tick++) {
    const place = tick * step;
    const position = Math.min(shown.length - 1, firstShownAt(place));
    if (place < 0 || position < 0) continue;
    const at = settings.axis === 'time' ? place : eventAt(shownAt(position)).at;
    const x = settings.axis === 'time' ? xOf(place) : xOf(placeOf(shownAt(position)));
    if (place > lastPlace() || x < gutter) continue;
    context.fillText(formatMs(at), Math.max(gutter + 26, x), axisHeight / 2);
    context.beginPath();
    context.moveTo(x, axisHeight - 5);
    context.lineTo(x, height);
    context.globalAlpha = 0.45;
    context.stroke();
    context.globalAlpha = 1;
  }
}

/** Shades each fault on the lanes that it affects, or marks it on the axis if it affects none. */
function drawFaults(context: Context): void {
  const labelEnds = lanes.map(() => Number.NEGATIVE_INFINITY);
  for (const fault of faults) {
    const left = Math.max(gutter, xOf(placeOf(fault.from)));
    const right = Math.max(left + 3, xOf(placeOf(fault.to)));
    if (right < gutter || left > view.width) continue;
    context.fillStyle = colorOf('fault');
    if (fault.lanes.length === 0) context.fillRect(left, axisHeight - 3, right - left, 3);
    for (const lane of fault.lanes) {
      const top = laneY(lane) - laneGap() / 2 + 2;
      context.globalAlpha = 0.16;
      context.fillRect(left, top, right - left, laneGap() - 4);
      context.globalAlpha = 1;
      context.fillRect(left, top, right - left, 2);
    }
    const first = Math.min(...fault.lanes);
    if (right - left < 60 || (labelEnds[first] ?? 0) > left) continue;
    labelEnds[first] = drawFaultName(context, { fault, left, right, lane: first });
  }
}

interface FaultName {
  readonly fault: TimelineFault;
  readonly left: number;
  readonly right: number;
  readonly lane: number;
}

/** Draws a fault's label, and returns the x coordinate at which the next label may start. */
function drawFaultName(context: Context, { fault, left, right, lane }: FaultName): number {
  const top = laneY(lane) - laneGap() / 2;
  context.save();
  context.beginPath();
  context.rect(left, top, right - left - 4, laneGap());
  context.clip();
  context.font = '11px system-ui, sans-serif';
  context.textAlign = 'left';
  context.textBaseline = 'top';
  context.fillStyle = colorOf('ink');
  context.fillText(fault.what, left + 5, top + 7);
  const end = left + 15 + context.measureText(fault.what).width;
  context.restore();
  return end;
}

function drawLanes(context: Context): void {
  context.lineWidth = 1.5;
  context.strokeStyle = colorOf('lane');
  context.beginPath();
  for (let lane = 0; lane < lanes.length; lane++) {
    context.moveTo(gutter, laneY(lane));
    context.lineTo(view.width, laneY(lane));
  }
  context.stroke();
}

function drawHolds(context: Context): void {
  context.textAlign = 'left';
  context.textBaseline = 'middle';
  context.font = '600 11px system-ui, sans-serif';
  for (const hold of holds) {
    const row = rows.indexOf(hold.resource);
    if (row < 0) continue;
    const left = Math.max(gutter, xOf(placeOf(hold.from)));
    const right = Math.min(view.width, Math.max(left + 2, xOf(placeOf(hold.to))));
    if (right < gutter || left > view.width) continue;
    const others = holds.length < 2000 ? overlapsOf(hold) : 0;
    const top = rowY(row) - 9 + others * 4;
    context.fillStyle = colorOfLane(hold.lane);
    context.beginPath();
    context.roundRect(left, top, right - left, 18, 3);
    context.fill();
    if (others > 0) {
      context.lineWidth = 1.5;
      context.strokeStyle = hold.mode === 'shared' ? colorOf('paper') : colorOf('violation');
      context.stroke();
    }
    if (right - left < 26) continue;
    context.save();
    context.beginPath();
    context.rect(left, top, right - left - 4, 18);
    context.clip();
    context.fillStyle = colorOf('bar');
    const mode = hold.mode === 'shared' ? ' shared' : '';
    const end = hold.end === 'released' ? '' : ` · ${hold.end}`;
    context.fillText(`${lanes[hold.lane]}${mode} · ${hold.token}${end}`, left + 6, top + 9.5);
    context.restore();
  }
}

/** Returns how many other holders had the same resource when this hold began, at most 2. */
function overlapsOf(hold: PageHold): number {
  let count = 0;
  for (const other of holds) {
    if (other.resource !== hold.resource || other === hold) continue;
    if (other.from < hold.from && other.to > hold.from) count += 1;
  }
  return Math.min(count, 2);
}
