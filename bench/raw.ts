/** The measurements of one round, by name. A suite calculates its figures from them. */

import { median } from './statistics.ts';

/** Names end with their unit. */
export type Raw = Readonly<Record<string, number>>;

/** The medians of several rounds; of what a round has not, those of the others. */
export function mediansOf(rounds: readonly Raw[]): Raw {
  const names = new Set(rounds.flatMap((round) => Object.keys(round)));
  return Object.fromEntries(
    [...names].map((name) => {
      const values = rounds.flatMap((round) => round[name] ?? []);
      return [name, median(values)];
    }),
  );
}
