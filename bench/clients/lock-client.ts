/**
 * What the benchmark needs of a lock service: the same few words for all of them.
 */

/** A lock that was granted. */
export interface Held {
  /** Resolves when the service's own client would go on. */
  release(): Promise<void>;
}

export interface LockClient {
  /** Waits for as long as it takes. */
  acquire(key: string): Promise<Held>;
  /** Rejects all calls that poll for a lock. Absent if claims wait in a queue. */
  giveUp?(): void;
  /** Creates the peer, and waits until it is ready. Only with `discover`. */
  join?(): Promise<void>;
  /** Only with `discover`. */
  place?(): Place;
  close(): Promise<void>;
}

/** Where a peer stands in a mesh that chooses its voters. */
export interface Place {
  /** How many voters it knows. */
  readonly voters: number;
  /** Whether it is ready, and no change of the voters is under way. */
  readonly isSettled: boolean;
}

/** How long a lock outlives its holder, in milliseconds, wherever that can be said. */
export const leaseMs = 10_000;
