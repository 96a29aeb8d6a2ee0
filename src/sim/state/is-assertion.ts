/** Distinguishes a test's failed assertion from an error that a service could handle. */

/** Returns whether `error` is a failed assertion from `node:assert`, vitest, chai or Jest. */
export function isAssertion(error: unknown): boolean {
  return Object(error).name === 'AssertionError' || 'matcherResult' in Object(error);
}
