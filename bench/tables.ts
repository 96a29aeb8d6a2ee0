/** Tables of medians, each with its range over the rounds. */

import type { Raw } from './raw.ts';
import { aligned, fixed } from './text.ts';

/** What the figures are made of: the medians, and the range over the rounds. */
export function rawTable(medians: Raw, rounds: readonly Raw[]): string {
  const rows = Object.entries(medians).map(([name, value]) => {
    const values = rounds.flatMap((round) => round[name] ?? []);
    return [name, shown(value), rangeOf(values)];
  });
  return `Found\n${aligned([['', 'median', 'rounds'], ...rows])}`;
}

interface SummaryRow {
  readonly title: string;
  readonly figure: number | null;
  readonly rounds: readonly number[];
}

export function summaryTable(heading: string, rows: readonly SummaryRow[]): string {
  const cells = rows.map(({ title, figure, rounds }) => [title, shown(figure), rangeOf(rounds)]);
  return `${heading}\n${aligned([['', 'median', 'rounds'], ...cells])}`;
}

function rangeOf(values: readonly number[]): string {
  if (values.length < 2) return '';
  return `${shown(Math.min(...values))} to ${shown(Math.max(...values))}`;
}

/** Three digits of what is small, whole numbers of what is large. */
function shown(value: number | null): string {
  return fixed(value ?? Number.NaN, value !== null && Math.abs(value) < 100 ? 3 : 0);
}
