/**
 * The figures of the suite service: their ratios, and their tables.
 */

import { mediansOf, type Raw } from '../raw.ts';
import { type Figure, ratio } from '../steps.ts';
import { aligned, fixed } from '../text.ts';
import type { Setting } from './names.ts';
import type { PacedFigures } from './paced.ts';

export const settingTitles: Readonly<Record<Setting, string>> = {
  local: 'same host',
  delayed: '1 ms each way',
  busy: 'busy neighbours',
};

const compared = [
  { setting: 'local', share: 'P50' },
  { setting: 'delayed', share: 'P50' },
  { setting: 'busy', share: 'P99' },
] as const;

export const serviceFigures: readonly Figure[] = compared.map(({ setting, share }) => ({
  name: `${setting}${share}OverRedis`,
  title: `${settingTitles[setting]}, ${share.toLowerCase()}`,
  of: (raw) =>
    ratio(raw[`${setting}.lockmesh-3.pair${share}Ms`], raw[`${setting}.redis.pair${share}Ms`]),
}));

/** A row for each of the steps `prefix.name` that has figures. */
export function pacedTable(
  prefix: string,
  names: readonly string[],
  rounds: readonly Raw[],
): string {
  const medians = mediansOf(rounds);
  const rows = names.flatMap((name) => {
    const key = (figure: keyof PacedFigures): string => `${prefix}.${name}.${figure}`;
    const ms = (figure: keyof PacedFigures): string => fixed(medians[key(figure)], 2);
    const range = (figure: keyof PacedFigures): string => {
      const values = rounds.flatMap((round) => round[key(figure)] ?? []);
      if (values.length < 2) return '';
      return `${fixed(Math.min(...values), 2)} to ${fixed(Math.max(...values), 2)}`;
    };
    if (medians[key('pairP50Ms')] === undefined) return [];
    const pair = [ms('pairP50Ms'), range('pairP50Ms'), ms('pairP99Ms'), range('pairP99Ms')];
    return [[name, ...pair, ms('acquireP50Ms'), ms('acquireP99Ms'), fixed(medians[key('cpuMs')])]];
  });
  const pair = ['with release p50', 'rounds', 'p99', 'rounds'];
  return aligned([['ms', ...pair, 'acquire p50', 'p99', 'CPU of the run'], ...rows]);
}

/** What the relay really adds. */
export function delayLine(medians: Raw): string {
  const directMs = medians['delayed.link.directMs'] ?? Number.NaN;
  const relayedMs = medians['delayed.link.relayedMs'] ?? Number.NaN;
  const trips = `${fixed(directMs, 2)} ms without it, ${fixed(relayedMs, 2)} ms with it`;
  return `  The relay adds ${fixed(relayedMs - directMs, 2)} ms to a round trip: ${trips}`;
}
