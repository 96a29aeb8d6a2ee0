/**
 * Calls that a program may start without awaiting them. Node ends a process with 1 if a promise
 * rejects without a handler. That must not happen only because the program closed its own peer.
 */

import { PeerClosedError } from '../api/errors.ts';

/** Whether the program closed the peer: a peer that a fault closed names the fault as `cause`. */
export function isClosedByProgram(error: unknown): boolean {
  return error instanceof PeerClosedError && error.cause === undefined;
}

/** Settles as `call` does. A rejection with an `isExpected` error needs no handler. */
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
