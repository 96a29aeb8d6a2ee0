/**
 * Looks for a seed that fails the declared check with a bug, and passes without the bug.
 */

export interface Failure {
  readonly check: string;
  readonly message: string;
}

/** A seed is named with its story, as in `cold-3/17`. */
export type Run = (seed: string) => Promise<Failure | null>;

export interface SearchResult {
  /** The seed that finds the bug, if one does. */
  readonly seed: string | null;
  /** What the declared check said at that seed. */
  readonly message?: string;
  /** The failures on the way that do not count. */
  readonly others: readonly (Failure & { readonly seed: string })[];
}

const othersMax = 20;

/** The errors of code that no longer fits its surroundings. A wrapped error has lost its name. */
export const stale: RegExp =
  /TypeError|ReferenceError|is not (a function|defined|iterable)|Cannot \w+ properties/;

export async function search(
  check: string,
  seeds: Iterable<string>,
  runs: { readonly withMutant: Run; readonly withoutMutant: Run },
): Promise<SearchResult> {
  const others = [];
  for (const seed of seeds) {
    const failure = await runs.withMutant(seed).catch(noVerdict);
    if (failure === null) continue;
    if (stale.test(failure.message)) others.push({ ...failure, seed, check: 'stale code' });
    else if (failure.check !== check) others.push({ ...failure, seed });
    else {
      const anyway = await runs.withoutMutant(seed).catch(noVerdict);
      if (anyway === null) return { seed, message: failure.message, others };
      others.push({ ...anyway, seed, check: `${anyway.check} without the bug` });
    }
    if (others.length === othersMax) break;
  }
  return { seed: null, others };
}

function noVerdict(error: unknown): Failure {
  return { check: 'no verdict', message: String(error) };
}
