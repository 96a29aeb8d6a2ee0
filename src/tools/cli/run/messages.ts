/** Defines the IPC messages between `lockmesh run` and its guard. Times are Unix milliseconds. */

export interface Program {
  readonly file: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** When the guard sends SIGTERM and SIGKILL, unless a `renew` message changes these times. */
export interface SignalDeadlines {
  readonly termAt: number;
  readonly killAt: number;
}

export type GuardRequest =
  | { readonly type: 'start'; readonly program: Program; readonly limits: SignalDeadlines }
  | { readonly type: 'renew'; readonly limits: SignalDeadlines }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals }
  | { readonly type: 'kill' };

/** The guard's final message, sent when none of the command's processes is running. */
export type GuardResult =
  | { readonly type: 'exited'; readonly exitCode: number }
  | { readonly type: 'unstarted'; readonly code: string }
  | { readonly type: 'cut-short' };

export type GuardMessage =
  /** The command has started, and its processes are now in these sessions. */
  | { readonly type: 'running'; readonly sessions: readonly number[] }
  /** The command has exited, but some of its child processes are still running. */
  | { readonly type: 'outlived'; readonly isInterrupted: boolean }
  | GuardResult;
