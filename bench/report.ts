/**
 * The figures of a run as text, for people.
 */

import type { MeasureName } from './measure-names.ts';
import type { LifeFigures } from './measures/life.ts';
import { type RatioName, type Ratios, ratioNames } from './ratios.ts';
import type { Figures, Medians, Results } from './results.ts';
import { systemNames } from './system-names.ts';
import { aligned, fixed } from './text.ts';

/** A column: its heading, and what it shows of a system's figures. */
type Column = readonly [heading: string, show: (figures: Figures) => string];

interface Table {
  readonly title: string;
  readonly measure: MeasureName;
  readonly columns: readonly Column[];
}

const pairCosts: readonly Column[] = [
  ['cpu s/10k', ({ cpuSPer10kPairs }) => fixed(cpuSPer10kPairs, 2)],
  ['messages/pair', ({ messagesPerPair }) => fixed(messagesPerPair, 2)],
];

const pairColumns: readonly Column[] = [
  ['acquire p50', ({ acquireP50Ms }) => ms(acquireP50Ms)],
  ['p99', ({ acquireP99Ms }) => ms(acquireP99Ms)],
  ['with release p50', ({ pairP50Ms }) => ms(pairP50Ms)],
  ['pairs/s', ({ pairsPerS }) => fixed(pairsPerS, 0)],
  ...pairCosts,
];

const contentionColumns: readonly Column[] = [
  ['grants/s', ({ grantsPerS }) => fixed(grantsPerS, 0)],
  ['gap p50', ({ handoffP50Ms }) => ms(handoffP50Ms)],
  ['p99', ({ handoffP99Ms }) => ms(handoffP99Ms)],
];

const tables: readonly Table[] = [
  { title: 'Sequential pairs', measure: 'sequential', columns: pairColumns },
  { title: '64 pairs in flight from one client', measure: 'in64', columns: pairColumns },
  {
    title: '8 contenders in 3 processes for one key',
    measure: 'contended',
    columns: contentionColumns,
  },
];

/** One table for each measure that was taken. */
export function tablesOf(medians: Medians): readonly string[] {
  return tables.flatMap(({ title, measure, columns }) => {
    const rows = systemNames.flatMap((name) => {
      const figures = medians[name]?.[measure];
      return figures === undefined ? [] : [[name, ...columns.map(([, show]) => show(figures))]];
    });
    const headings = ['', ...columns.map(([heading]) => heading)];
    return rows.length === 0 ? [] : [`${title}\n${aligned([headings, ...rows])}`];
  });
}

/** The ratios, each with its range over the rounds. */
export function ratioTable(ratios: Ratios, byRound: readonly Ratios[]): string {
  const rows = ratioNames.map((name) => [name, show(ratios[name]), rangeOf(name, byRound)]);
  const headings = ['', 'median', 'rounds'];
  return `lockmesh with 3 and 5 voters\n${aligned([headings, ...rows])}`;
}

export function lifeLines({ handOverMs, takeoverMs, leaseMs }: LifeFigures): string {
  return [
    `graceful shutdown: next holder after ${handOverMs.map(ms).join(', ')}`,
    `SIGKILL: next holder after ${ms(takeoverMs)} (lease ${ms(leaseMs)})`,
  ].join('\n');
}

/** A line for each system that was seen to break exclusion. */
export function overlapLines(results: Results): readonly string[] {
  return systemNames.flatMap((name) => {
    const overlaps = results.worst(name, 'overlaps');
    return overlaps === 0
      ? []
      : [`${name}: ${overlaps} grants before the previous holder's release`];
  });
}

function rangeOf(name: RatioName, byRound: readonly Ratios[]): string {
  const known = byRound.map((ratios) => ratios[name]).filter((ratio) => ratio !== null);
  return known.length === 0 ? '' : `${show(Math.min(...known))} to ${show(Math.max(...known))}`;
}

function show(ratio: number | null): string {
  return ratio === null ? '–' : ratio.toFixed(3);
}

function ms(value = Number.NaN): string {
  if (!Number.isFinite(value)) return '–';
  if (value < 1) return `${Math.round(value * 1_000)} µs`;
  return value < 1_000 ? `${value.toFixed(2)} ms` : `${(value / 1_000).toFixed(2)} s`;
}
