/** Formats tables and wraps text to fit the terminal. */

import { printable } from '../../peer/api/printable.ts';
import type { Line } from '../report/line.ts';

const wide = /[\p{Emoji_Presentation}\p{sc=Han}\u3000-\u30ff\uac00-\ud7a3\uff01-\uff60]/u;
const gap = '  ';
const columnWidthMin = 12;

/**
 * Formats rows as a table. On a terminal, truncates the widest columns until the table fits.
 *
 * @param rows the header row, followed by the data rows
 * @param rightAligned the indexes of the numeric columns
 */
export function table(
  rows: readonly (readonly string[])[],
  rightAligned: readonly number[],
): Line[] {
  const cells = rows.map((row) => row.map(printable));
  const widths = (cells[0] ?? []).map((_, column) => {
    return cells.reduce((widest, row) => Math.max(widest, widthOf(row[column] ?? '')), 0);
  });
  // Counting a gap after the last column leaves room for the selection marker in `watch`.
  let excess = widths.reduce((sum, width) => sum + width + gap.length, 0) - screenWidth();
  for (; excess > 0 && Math.max(...widths) > columnWidthMin; excess -= 1) {
    const widest = Math.max(...widths);
    widths[widths.indexOf(widest)] = widest - 1;
  }
  return cells.map((row, index) => {
    const padded = widths.map((width, column) => {
      const cell = cutMiddle(row[column] ?? '', width);
      const padding = ' '.repeat(width - widthOf(cell));
      return rightAligned.includes(column) ? padding + cell : cell + padding;
    });
    return { text: padded.join(gap).trimEnd(), tone: index === 0 ? 'dim' : 'plain' };
  });
}

function screenWidth(): number {
  return process.stdout.isTTY ? process.stdout.columns || 100 : Infinity;
}

/** Wraps already escaped text at the terminal width. */
export function wrap(text: string): string[] {
  const rows: string[] = [];
  const rest = [...text];
  do rows.push(rest.splice(0, Math.max(1, fitting(rest, screenWidth()).length)).join(''));
  while (rest.length > 0);
  return rows;
}

/** Shortens text by cutting out its middle, because names often differ only at the end. */
function cutMiddle(text: string, width: number): string {
  if (widthOf(text) <= width) return text;
  const start = fitting([...text], Math.floor(width / 2)).join('');
  const end = fitting([...text].reverse(), width - 1 - widthOf(start));
  return `${start}…${end.reverse().join('')}`;
}

function fitting(characters: readonly string[], width: number): string[] {
  let used = 0;
  return characters.filter((character) => {
    used += widthOf(character);
    return used <= width;
  });
}

function widthOf(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  const characters = [...text.replace(/\p{Mn}/gu, '')];
  return characters.length + characters.filter((character) => wide.test(character)).length;
}
