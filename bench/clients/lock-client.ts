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
  /** Waits for one of so many permits. Absent if the client has no semaphores. */
  acquirePermit?(key: string, permits: number): Promise<Held>;
  /** Calls a job. Resolves with `true` if it ran here. Absent if the client has no jobs. */
  fire?(job: string, due: number): Promise<boolean | undefined>;
  schedule?(job: string, when: string, work: () => unknown): unknown;
  /** Rejects all calls that poll for a lock. Absent if claims wait in a queue. */
  giveUp?(): void;
  /** How many locks the client holds; absent if it does not count them. */
  holding?(): number;
  /** The messages sent and received so far; absent if the client does not count them. */
  messages?(): Messages;
  /** Creates the peer, and waits until it is ready. Only with `discover`. */
  join?(): Promise<void>;
  /** Only with `discover`. */
  place?(): Place;
  close(): Promise<void>;
}

/** Where a peer stands in a mesh that chooses its voters. */
export interface Place {
  readonly votes: boolean;
  /** How many voters it knows. */
  readonly voters: number;
  /** Whether it is ready, and no change of the voters is under way. */
  readonly isSettled: boolean;
}

/** How many messages of the protocol; a frame may hold many, or none. */
export interface Messages {
  readonly sent: number;
  readonly heard: number;
}

/** How long a lock outlives its holder, in milliseconds, wherever that can be said. */
export const leaseMs = 10_000;
