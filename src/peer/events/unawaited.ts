/**
 * Wraps calls that an application may start without awaiting them. An unhandled rejection makes
 * Node exit with code 1, which must not happen merely because the application closed its own peer.
 */

import { PeerClosedError } from '../api/errors.ts';

/**
 * Returns whether the application closed the peer. If a fatal error closed it instead, the
 * `PeerClosedError` has a `cause`.
 */
export function isClosedByProgram(error: unknown): boolean {
  return error instanceof PeerClosedError && error.cause === undefined;
}

/** Settles like `call`, but marks the rejection as handled if `isExpected` accepts the error. */
export function unawaited<T>(
  call: () => Promise<T>,
  isExpected: (error: unknown) => boolean = isClosedByProgram,
): Promise<T> {
  const settle = async (): Promise<T> => {
    try {
      return await call();
    } catch (error) {
      if (isExpected(error)) settled.catch(() => {});
      throw error;
    }
  };
  const settled = settle();
  return settled;
}
