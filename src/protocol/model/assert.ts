/** Assertions that detect bugs in the core. They are never used to validate external input. */

/** Thrown when an invariant of the core is violated. The driver then closes the peer. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

export function assert(condition: boolean, invariant: string): asserts condition {
  if (!condition) throw new InvariantError(`Broken invariant: ${invariant}`);
}

/** Marks the default case of an exhaustive switch, so that a missing case fails to compile. */
export function unreachable(value: never): never {
  throw new InvariantError(`Broken invariant: no case for ${JSON.stringify(value)}`);
}
