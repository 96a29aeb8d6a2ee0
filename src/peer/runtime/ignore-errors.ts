/** Runs the operations whose failure needs no handling, such as reading a file that may be gone. */

/** Returns the result of a synchronous `action`, or `undefined` if it throws. */
export function ignoreErrors<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
