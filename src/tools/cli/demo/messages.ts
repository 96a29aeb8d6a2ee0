/**
 * Defines the IPC messages between the demo's main process and its workers. Timestamps are in
 * milliseconds on the machine's monotonic clock, which all processes share.
 */

/** A worker's settings, passed as JSON in the `DEMO_SETUP` environment variable. */
export interface WorkerSetup {
  /** The name used in the output and the register. It is not the peer ID. */
  readonly name: string;
  /** The discovery directory, passed as the `discover` option. */
  readonly directory: string;
  readonly lease: number;
  readonly verbose: boolean;
  /** Whether the dashboard is served. If so, workers hold the lock longer and take more locks. */
  readonly isWatched: boolean;
}

/** A message from the main process to a worker. */
export type WorkerCommand =
  /** Keep the lock after the next grant, until killed, paused or stopped. */
  | { readonly type: 'stay' }
  /** The register's response to the latest request. */
  | { readonly type: 'answer'; readonly isAccepted: boolean }
  /** Replaces SIGSTOP on Windows: block until a byte arrives on stdin. */
  | { readonly type: 'block' }
  /** Replaces SIGTERM on Windows. */
  | { readonly type: 'stop' }
  /** The PID of the worker that is currently paused, if any. */
  | { readonly type: 'paused'; readonly pid: number | null };

/** A message from a worker to the main process. */
export type WorkerMessage =
  | RegisterRequest
  | { readonly type: 'ready'; readonly id: string }
  /** The IDs of the current voters. */
  | { readonly type: 'voters'; readonly epoch: number; readonly ids: readonly string[] }
  | { readonly type: 'staying'; readonly token: number }
  | ({ readonly type: 'woke' } & ResumeReport);

/** What a holder observed when it resumed after a pause. */
export interface ResumeReport {
  /** When the worker resumed. */
  readonly at: number;
  /** The value of `lock.held` immediately after resuming. */
  readonly held: boolean;
  /** When `lock.signal` aborted. */
  readonly abortedAt: number;
  /** The error code of the abort reason. */
  readonly reason: string;
  /** Whether the register accepted the write that the worker made after losing the lock. */
  readonly lateWriteTaken: boolean;
}

/** A request to the register. The worker waits for the response before it continues. */
export type RegisterRequest =
  | { readonly type: 'enter'; readonly token: number }
  | { readonly type: 'write'; readonly token: number }
  | { readonly type: 'leave'; readonly token: number; readonly held: boolean };

/** Returns the monotonic time in milliseconds, which is comparable across local processes. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
