/**
 * Holds the trace viewer's state: the trace data, the filters and the visible range.
 *
 * A "place" is a coordinate on the horizontal axis: either an event's rank among the shown events,
 * or its time. The visible range starts at place `view.from`, with `view.scale` pixels per place.
 */

import type { EventKind } from '../../describe-event.ts';
import type { PageData, PageEvent, PageHold, PageMessage } from '../page-data.ts';
import { byId } from './elements.ts';

export interface Settings {
  /** Index of the resource to show, or -1 for all resources. */
  resource: number;
  keepAlives: boolean;
  axis: 'order' | 'time';
}

const data: PageData = JSON.parse(byId('data').textContent);
export const { lanes, resources, messages, holds, faults, focus } = data;
export const total = data.events.length;
/** Width of the label column on the left, in pixels. */
export const gutter = 96;
export const settings: Settings = { resource: -1, keepAlives: false, axis: 'order' };
/** The viewport. `selected` is the index of the selected event, or -1. */
export const view = { from: 0, scale: 10, width: 800, height: 600, selected: -1 };
/** The indices of the events that pass the filters. */
export let shown: number[] = [];
/** The resource index for each row of lock bars. */
export let rows: readonly number[] = [];
const places = new Float64Array(total);
export const incoming = new Map(messages.map((message) => [message.to, message]));
export const outgoing = Map.groupBy(messages, ({ from }) => from);
export const violations = data.events.flatMap((event, index) => {
  return kindOf(event) === 'violation' ? index : [];
});

function itemAt<Item>(items: readonly Item[], index: number): Item {
  const item = items[index];
  if (item === undefined) throw new RangeError(`There is no item ${index} among ${items.length}`);
  return item;
}

export function eventAt(index: number): PageEvent {
  return itemAt(data.events, index);
}

export function shownAt(position: number): number {
  return itemAt(shown, position);
}

export function kindOf(event: PageEvent): EventKind {
  return itemAt(data.kinds, event.kind);
}

/** Returns an event's place on the axis, or 0 if the trace is empty. */
export function placeOf(index: number): number {
  return places[index] ?? 0;
}

/** Returns whether an event or message passes the resource filter. */
export function matchesResource(item: PageEvent | PageMessage): boolean {
  return settings.resource < 0 || item.resources.includes(settings.resource);
}

function isShown(event: PageEvent): boolean {
  const kind = kindOf(event);
  if (kind === 'violation' || kind === 'fault') return true;
  if (kind === 'quiet') return settings.keepAlives && settings.resource < 0;
  return kind === 'life' || kind === 'request' || matchesResource(event);
}

/** Applies the filters, and recomputes the place of every event. */
export function arrange(): void {
  shown = [];
  let rank = 0;
  for (let index = 0; index < total; index++) {
    const event = eventAt(index);
    const isIn = isShown(event);
    if (isIn) shown.push(index);
    places[index] = settings.axis === 'time' ? event.at : rank;
    if (isIn) rank += 1;
  }
}

export function arrangeRows(): void {
  const held = new Set(holds.filter(holdMatchesResource).map((hold) => hold.resource));
  rows = [...held].sort((one, other) => one - other);
}

function holdMatchesResource(hold: PageHold): boolean {
  return settings.resource < 0 || hold.resource === settings.resource;
}

export function lastPlace(): number {
  return total === 0 ? 1 : Math.max(1e-3, placeOf(total - 1));
}

export function xOf(place: number): number {
  return gutter + (place - view.from) * view.scale;
}

export function placeAt(x: number): number {
  return view.from + (x - gutter) / view.scale;
}

/** Returns the position in `shown` of the first event at or after a place. */
export function firstShownAt(place: number): number {
  return firstPositionAfter((index) => placeOf(index) < place);
}

/** Returns an event's position in `shown`, or that of the next shown event if it is hidden. */
export function positionOf(index: number): number {
  return firstPositionAfter((other) => other < index);
}

function firstPositionAfter(isBefore: (index: number) => boolean): number {
  let low = 0;
  let high = shown.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(shownAt(middle))) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function clampView(): void {
  const room = view.width - gutter - 24;
  const last = lastPlace();
  const least = room / (last * 1.02 + 1e-9);
  const most = settings.axis === 'time' ? 4000 : 160;
  view.scale = Math.min(Math.max(view.scale, Math.min(least, most)), most);
  const span = room / view.scale;
  view.from = Math.max((-0.5 * 24) / view.scale, Math.min(view.from, last - span * 0.9));
  if (last <= span) view.from = -24 / view.scale;
}

export function zoomToFit(): void {
  view.scale = (view.width - gutter - 48) / lastPlace();
  view.from = -24 / view.scale;
  clampView();
}

/** Zooms by `factor`, keeping the point at pixel `x` fixed. */
export function zoom(factor: number, x: number): void {
  const place = placeAt(x);
  view.scale *= factor;
  clampView();
  view.from = place - (x - gutter) / view.scale;
  clampView();
}

export function scrollIntoView(index: number): void {
  const x = xOf(placeOf(index));
  const margin = Math.min(160, (view.width - gutter) / 4);
  if (x < gutter + margin || x > view.width - margin) {
    view.from = placeOf(index) - (view.width - gutter) / 2 / view.scale;
    clampView();
  }
}
