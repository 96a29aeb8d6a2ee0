/** Tracks whether a peer is open, and why it has closed. */

import { InternalError, type LockmeshError, PeerClosedError } from '../api/errors.ts';
import { messageOf } from '../api/thrown-values.ts';

/**
 * The lifecycle of a peer. Only `MeshPeer` changes it.
 *
 *     open ──close() with `drain`, or with a job to finish──▶ draining ──▶ closing ──▶ closed
 *       └──any other close(), a bug, or another process with this ID──▶ closing
 */
export class Lifecycle {
  state: 'open' | 'draining' | 'closing' | 'closed' = 'open';
  /** The grace period that `close` was given. */
  drainMs = 0;
  /** The fatal error that closed the peer, if any. */
  failure: LockmeshError | undefined;

  /** Whether the peer is draining only for the job runs that no instance would retry. */
  get waitsOnlyForJobs(): boolean {
    return this.state === 'draining' && this.drainMs === 0;
  }

  /** @param operation the start of the message, such as `Cannot query` */
  closedError(operation: string): PeerClosedError {
    const cause = this.failure;
    if (cause === undefined) return new PeerClosedError(`${operation}: the peer was closed`);
    const message = `${operation}: the peer closed because of a fatal error. See error.cause`;
    return new PeerClosedError(message, { cause });
  }
}

export function crashError(cause: unknown): InternalError {
  const why = messageOf(cause);
  const message = `This peer closed because of a bug in lockmesh. Please report it. Cause: ${why}`;
  return new InternalError(message, { cause });
}
