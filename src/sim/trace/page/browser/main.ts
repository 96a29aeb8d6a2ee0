/**
 * The entry point of the trace viewer's script. Handles keyboard and pointer input, the toolbar
 * controls and the event details panel.
 */

import { formatMs } from '../../../../peer/api/words.ts';
import type { PageEvent, PageHold } from '../page-data.ts';
import { chart, clearColorCache, laneY, overview, rowY } from './canvas.ts';
import { drawAll } from './draw.ts';
import { byId, element } from './elements.ts';
import {
  arrange,
  clampView,
  eventAt,
  firstShownAt,
  focus,
  gutter,
  holds,
  lanes,
  lastPlace,
  outgoing,
  placeAt,
  placeOf,
  positionOf,
  rows,
  type Settings,
  scrollIntoView,
  settings,
  shown,
  shownAt,
  total,
  view,
  violations,
  xOf,
  zoom,
  zoomToFit,
} from './model.ts';

let isRedrawScheduled = false;

function redraw(): void {
  if (isRedrawScheduled) return;
  isRedrawScheduled = true;
  requestAnimationFrame(() => {
    isRedrawScheduled = false;
    drawAll();
  });
}

function select(index: number): void {
  view.selected = index;
  if (index >= 0) scrollIntoView(index);
  showDetails();
  redraw();
}

/** Selects the next or previous shown event. With `isOnLane`, stays on the current lane. */
function step(by: number, isOnLane: boolean): void {
  if (shown.length === 0) return;
  const lane = view.selected >= 0 ? eventAt(view.selected).lane : -1;
  const found = positionOf(view.selected);
  const isSelectedShown = view.selected >= 0 && shown[found] === view.selected;
  let position = isSelectedShown ? found + by : by > 0 ? found : found - 1;
  if (view.selected < 0) position = firstShownAt(placeAt(gutter));
  const isElsewhere = (index: number | undefined) =>
    index !== undefined && eventAt(index).lane !== lane;
  while (isOnLane && lane >= 0 && isElsewhere(shown[position])) position += by;
  const next = shown[position];
  if (next !== undefined) select(next);
}

function facts(pairs: PageEvent['facts']): HTMLElement {
  const list = element('dl');
  for (const [term, value] of pairs) list.append(element('dt', term), element('dd', value));
  return list;
}

function jump(index: number, prefix: string): HTMLElement {
  const button = element('button', prefix + eventAt(index).title, 'link');
  button.type = 'button';
  button.addEventListener('click', () => select(index));
  return button;
}

function showDetails(): void {
  const panel = byId('details');
  panel.replaceChildren();
  if (view.selected < 0) {
    panel.append(element('p', 'Select an event by clicking it or using the arrow keys.', 'empty'));
    return;
  }
  const event = eventAt(view.selected);
  panel.append(element('h2', event.title));
  panel.append(facts([['event', event.id], ['time', formatMs(event.at)], ...event.facts]));
  if (event.cause >= 0) {
    const lane = lanes[eventAt(event.cause).lane];
    const prefix = lane === undefined ? '' : `${lane} `;
    panel.append(element('h3', 'Caused by'), jump(event.cause, prefix));
  }
  const sentMessages = (outgoing.get(view.selected) ?? []).filter(
    (message) => !message.isKeepAlive,
  );
  if (sentMessages.length > 0) panel.append(element('h3', 'Led to'));
  for (const { to } of sentMessages.slice(0, 12)) {
    const row = element('div');
    row.append(jump(to, `${lanes[eventAt(to).lane]} `));
    panel.append(row);
  }
  if (event.lines.length === 0) return;
  panel.append(element('h3', 'Details'), element('pre', event.lines.join('\n')));
}

function filter(change: Partial<Settings>): void {
  const middle = placeAt(gutter + (view.width - gutter) / 2);
  const seen = shown[Math.min(shown.length - 1, firstShownAt(middle))] ?? 0;
  const near = view.selected >= 0 ? view.selected : seen;
  const traceWidth = view.scale * lastPlace();
  Object.assign(settings, change);
  arrange();
  view.scale = traceWidth / lastPlace();
  clampView();
  view.from = placeOf(near) - (view.width - gutter) / 2 / view.scale;
  clampView();
  byId('shown').textContent =
    `${shown.length.toLocaleString('en-US')} of ${total.toLocaleString('en-US')} events`;
  redraw();
}

/** Zooms around the selected event, or around the center of the view if none is selected. */
function zoomBy(factor: number): void {
  const middle = gutter + (view.width - gutter) / 2;
  zoom(factor, view.selected >= 0 ? xOf(placeOf(view.selected)) : middle);
}

const zoomIn = () => zoomBy(1.4);
const zoomOut = () => zoomBy(1 / 1.4);

const keys: Readonly<Record<string, () => void>> = {
  ArrowRight: () => step(1, false),
  ArrowLeft: () => step(-1, false),
  ArrowDown: () => step(1, true),
  ArrowUp: () => step(-1, true),
  c: () =>
    view.selected >= 0 && eventAt(view.selected).cause >= 0 && select(eventAt(view.selected).cause),
  v: () => violations[0] !== undefined && select(violations[0]),
  '+': zoomIn,
  '=': zoomIn,
  '-': zoomOut,
  0: zoomToFit,
  Home: () => select(shown[0] ?? -1),
  End: () => select(shown[shown.length - 1] ?? -1),
  Escape: () => select(-1),
};

document.addEventListener('keydown', (event) => {
  const action = keys[event.key];
  const isTyping = event.target instanceof HTMLSelectElement;
  if (action === undefined || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
  redraw();
});

function nearest(x: number, y: number): number {
  let best = -1;
  let bestDistanceSquared = 14 * 14;
  for (let position = firstShownAt(placeAt(x - 14)); position < shown.length; position++) {
    const index = shownAt(position);
    const dx = xOf(placeOf(index)) - x;
    if (dx > 14) break;
    if (eventAt(index).lane < 0) continue;
    const dy = laneY(eventAt(index).lane) - y;
    if (dx * dx + dy * dy < bestDistanceSquared) {
      best = index;
      bestDistanceSquared = dx * dx + dy * dy;
    }
  }
  return best;
}

let drag: { readonly x: number; readonly from: number; moved: boolean } | null = null;
chart.addEventListener('pointerdown', (event) => {
  drag = { x: event.offsetX, from: view.from, moved: false };
  chart.setPointerCapture(event.pointerId);
});
chart.addEventListener('pointermove', (event) => {
  if (drag === null) return;
  if (Math.abs(event.offsetX - drag.x) > 3) drag.moved = true;
  if (!drag.moved) return;
  chart.classList.add('dragging');
  view.from = drag.from - (event.offsetX - drag.x) / view.scale;
  clampView();
  redraw();
});
chart.addEventListener('pointerup', (event) => {
  chart.classList.remove('dragging');
  if (drag !== null && !drag.moved) {
    const bar = holds.find((hold) => isBarAt(hold, event.offsetX, event.offsetY));
    select(bar === undefined ? nearest(event.offsetX, event.offsetY) : bar.from);
  }
  drag = null;
});

function isBarAt(hold: PageHold, x: number, y: number): boolean {
  const row = rows.indexOf(hold.resource);
  if (row < 0 || Math.abs(rowY(row) - y) > 11) return false;
  return x >= xOf(placeOf(hold.from)) && x <= xOf(placeOf(hold.to)) && x > gutter;
}

chart.addEventListener(
  'wheel',
  (event) => {
    const isHorizontal = Math.abs(event.deltaX) > Math.abs(event.deltaY) || event.shiftKey;
    if (!isHorizontal && !event.ctrlKey && chart.offsetHeight > view.height) return;
    event.preventDefault();
    if (isHorizontal) {
      view.from += (event.deltaX || event.deltaY) / view.scale;
      clampView();
    } else zoom(Math.exp(-event.deltaY * 0.002), event.offsetX);
    redraw();
  },
  { passive: false },
);

function jumpTo(event: PointerEvent): void {
  if (event.buttons !== 1) return;
  const span = (view.width - gutter) / view.scale;
  view.from = (event.offsetX / view.width) * lastPlace() - span / 2;
  clampView();
  redraw();
}
overview.addEventListener('pointerdown', jumpTo);
overview.addEventListener('pointermove', jumpTo);

function toggle(id: string, onChange: (isOn: boolean) => void): void {
  const button = byId(id);
  button.addEventListener('click', () => {
    const isOn = button.getAttribute('aria-pressed') !== 'true';
    button.setAttribute('aria-pressed', String(isOn));
    onChange(isOn);
  });
}

function click(id: string, action: () => void): void {
  byId(id).addEventListener('click', () => {
    action();
    redraw();
  });
}

function setTheme(isDark: boolean): void {
  document.documentElement.dataset.theme = isDark ? 'dark' : 'light';
  byId('dark').setAttribute('aria-pressed', String(isDark));
  clearColorCache();
  redraw();
}

toggle('keepAlives', (isOn) => filter({ keepAlives: isOn }));
toggle('axis', (isOn) => filter({ axis: isOn ? 'time' : 'order' }));
toggle('dark', setTheme);
click('in', zoomIn);
click('out', zoomOut);
click('fit', zoomToFit);
const resourceList = byId<HTMLSelectElement>('resource');
resourceList.addEventListener('change', () => {
  filter({ resource: Number(resourceList.value) });
});
const why = byId('why');
if (violations[0] !== undefined) {
  why.style.display = 'block';
  why.append(jump(violations[0], ''));
}
new ResizeObserver(() => {
  clampView();
  redraw();
}).observe(byId('scroll'));

arrange();
setTheme(window.matchMedia('(prefers-color-scheme: dark)').matches);
drawAll();
filter({});
if (shown.length > 160) {
  view.scale = (view.width - gutter) / 120;
  const focusIndex = focus >= 0 ? focus : (holds[0]?.from ?? 0);
  view.from = placeOf(focusIndex) - (focus >= 0 ? 80 : 30);
  clampView();
} else zoomToFit();
if (focus >= 0) select(focus);
showDetails();
drawAll();
