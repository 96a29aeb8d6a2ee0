/**
 * What the processes of the demo say to each other. Moments are those of the machine's monotonic
 * clock, in milliseconds, which all its processes share.
 */

/** How a worker is started: the variable `DEMO_SETUP`, as JSON. */
export interface WorkerSetup {
  /** For the screen and the register. The peer has an id of its own. */
  readonly name: string;
  /** The option `discover`. */
  readonly folder: string;
  readonly lease: number;
  readonly verbose: boolean;
  /** Whether a person watches the page. Then turns are slow, and there are more locks. */
  readonly isWatched: boolean;
}

/** Main → worker. */
export type WorkerOrder =
  /** Stay inside at the next grant, until you are killed, paused or stopped. */
  | { readonly type: 'stay' }
  /** The register's answer to the latest request. */
  | { readonly type: 'answer'; readonly isAccepted: boolean }
  /** In place of SIGSTOP: wait for a byte on the standard input. */
  | { readonly type: 'block' }
  /** In place of SIGTERM. */
  | { readonly type: 'stop' }
  /** The worker that is paused now, if any. */
  | { readonly type: 'paused'; readonly pid: number | null };

/** Worker → main. */
export type WorkerNews =
  | RegisterRequest
  /** The peer is ready. */
  | { readonly type: 'ready'; readonly id: string }
  /** The ids of the voters in force. */
  | { readonly type: 'voters'; readonly epoch: number; readonly ids: readonly string[] }
  | { readonly type: 'staying'; readonly token: number }
  | ({ readonly type: 'woke' } & Waking);

/** What a worker found when it ran again after a pause as the holder. */
export interface Waking {
  /** When it first ran again. */
  readonly at: number;
  /** `lock.held`, read as the first thing. */
  readonly held: boolean;
  /** When `lock.signal` aborted. */
  readonly abortedAt: number;
  /** The code of the signal's reason. */
  readonly reason: string;
  /** Whether the register accepted the write that ignored the loss of the lock. */
  readonly lateWriteTaken: boolean;
}

/** A worker waits for the answer to each request, before it continues. */
export type RegisterRequest =
  | { readonly type: 'enter'; readonly token: number }
  | { readonly type: 'write'; readonly token: number }
  | { readonly type: 'leave'; readonly token: number; readonly held: boolean };

/** A moment that can be compared between the processes of one machine. */
export function moment(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
