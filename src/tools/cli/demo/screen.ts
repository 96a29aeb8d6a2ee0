/**
 * Prints the demo's output: headings, timestamped event lines, and a live status line at the bottom
 * of a terminal. The output is plain text if stdout is not a terminal.
 */

import { styleText } from 'node:util';
import { isScreen, printJson } from '../output.ts';

const colors: Readonly<Record<string, Parameters<typeof styleText>[0]>> = {
  a: 'cyan',
  b: 'yellow',
  c: 'magenta',
  d: 'cyan',
  e: 'yellow',
  f: 'magenta',
  g: 'cyan',
  register: 'blue',
};
const startedAt = performance.now();
let liveShownAt = 0;
let isLive = false;
let isJson = false;

/** Switches the output to one JSON object per event, without headings. */
export function switchToJson(): void {
  isJson = true;
}

export function title(text: string): void {
  print(`\n${styleText('bold', text)}\n`);
}

export function chapter(text: string): void {
  print(`\n${styleText('bold', text)}`);
}

/** Prints one event, with the elapsed time and its source. */
export function say(who: string, text: string): void {
  if (isJson) return printJson({ at: Date.now(), who, text });
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(2).padStart(6);
  print(`${styleText('dim', `${seconds} s`)}  ${label(who)} ${text}`);
}

/** Replaces the live status line, at most every 40 ms. Does nothing unless on a terminal. */
export function live(who: string, text: string): void {
  if (isJson || !isScreen() || performance.now() - liveShownAt < 40) return;
  liveShownAt = performance.now();
  process.stdout.write(`\r\x1b[2K          ${label(who)} ${text}`);
  isLive = true;
}

/** Prints rows in aligned columns. The first row is the header. */
export function table(rows: readonly (readonly (string | number)[])[]): void {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => String(row[column] ?? '').length)),
  );
  for (const [index, row] of rows.entries()) {
    const line = row.map((cell, column) => aligned(cell, widths[column] ?? 0)).join('   ');
    print(`          ${index === 0 ? styleText('dim', line) : line}`);
  }
}

export function good(text: string): string {
  return isJson ? text : styleText('green', text);
}

export function bad(text: string): string {
  return isJson ? text : styleText('red', text);
}

function aligned(cell: string | number, width: number): string {
  return typeof cell === 'number' ? String(cell).padStart(width) : cell.padEnd(width);
}

function print(line: string): void {
  if (isJson) return;
  process.stdout.write(`${isLive ? '\r\x1b[2K' : ''}${line}\n`);
  isLive = false;
}

function label(who: string): string {
  return styleText(colors[who] ?? 'bold', who.padEnd(9));
}
