/** Sizes, colors and vertical layout for the trace viewer's chart and overview canvases. */

import type { EventKind } from '../../describe-event.ts';
import { byId } from './elements.ts';
import { lanes, rows, view } from './model.ts';

export type Context = CanvasRenderingContext2D;

export const axisHeight = 26;
export const chart = byId<HTMLCanvasElement>('chart');
export const overview = byId<HTMLCanvasElement>('overview');

type Surface = 'paper' | 'panel' | 'band';
type Stroke = 'line' | 'lane' | 'arrow' | 'accent';
type TextColor = 'ink' | 'soft' | 'bar';
/** The name of a CSS variable in style.css. */
type Color = Surface | Stroke | TextColor | EventKind | `h${number}`;

const colors = new Map<Color, string>();

export function colorOf(name: Color): string {
  let color = colors.get(name);
  if (color === undefined) {
    color = getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
    colors.set(name, color);
  }
  return color;
}

export function colorOfLane(lane: number): string {
  return colorOf(`h${lane % 8}`);
}

/** Clears the color cache. Call this when the theme changes. */
export function clearColorCache(): void {
  colors.clear();
}

export function laneGap(): number {
  const room = view.height - axisHeight - 62 - Math.min(rows.length, 6) * 26;
  return Math.max(46, Math.min(120, room / Math.max(1, lanes.length)));
}

export function laneY(lane: number): number {
  return axisHeight + laneGap() * (lane + 0.5) + 8;
}

export function rowY(row: number): number {
  return axisHeight + laneGap() * lanes.length + 46 + row * 26;
}

export function resize(canvas: HTMLCanvasElement, width: number, height: number): Context {
  const ratio = window.devicePixelRatio || 1;
  const pixelsWide = Math.round(width * ratio);
  const pixelsHigh = Math.round(height * ratio);
  if (canvas.width !== pixelsWide) canvas.width = pixelsWide;
  if (canvas.height !== pixelsHigh) canvas.height = pixelsHigh;
  canvas.style.height = `${height}px`;
  const context = canvas.getContext('2d');
  if (context === null) throw new Error('This browser does not support 2D canvas rendering');
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  return context;
}
