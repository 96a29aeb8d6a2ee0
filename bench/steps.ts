/**
 * A round of a suite as a list of steps, and the summary of such rounds.
 */

import { mediansOf, type Raw } from './raw.ts';
import type { Stage } from './stage.ts';
import { summaryTable } from './tables.ts';

/** One load on one system. Its name is the prefix of its figures. */
export interface Step {
  readonly name: string;
  readonly take: () => Promise<object>;
}

/** A figure that is calculated from raw measurements. */
export interface Figure {
  /** The key in the line of JSON. */
  readonly name: string;
  readonly title: string;
  /** `null` if a measurement is missing. */
  readonly of: (raw: Raw) => number | null;
}

/** The content of the line of JSON. */
export interface Summary {
  readonly figures: Readonly<Record<string, number | null>>;
  readonly medians: Raw;
}

/** A step that fails has no figures, and the round goes on. */
export async function takeRound(
  title: string,
  steps: readonly Step[],
  say: Stage['say'],
): Promise<Raw> {
  const startedMs = performance.now();
  const found: Record<string, number> = {};
  for (const { name, take } of steps) {
    try {
      const figures = Object.entries(await take());
      for (const [figure, value] of figures) found[`${name}.${figure}`] = value;
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      say(`${title}: ${name} failed: ${text.split('\n')[0]}`);
      process.exitCode = 1;
    }
  }
  say(`${title}: ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`);
  return found;
}

/** The figures of the medians: for the line of JSON, and as a table. */
export function summarizeRounds(
  heading: string,
  figures: readonly Figure[],
  rounds: readonly Raw[],
): { readonly summary: Summary; readonly table: string } {
  const medians = mediansOf(rounds);
  const rows = figures.map(({ of, ...row }) => ({
    ...row,
    figure: of(medians),
    rounds: rounds.flatMap((round) => of(round) ?? []),
  }));
  const entries = rows.map(({ name, figure }) => [name, figure] as const);
  return {
    summary: { figures: Object.fromEntries(entries), medians },
    table: summaryTable(heading, rows),
  };
}

/** Returns `null` if a measurement is missing. */
export function ratio(of = 0, to = 0): number | null {
  return of > 0 && to > 0 ? of / to : null;
}
