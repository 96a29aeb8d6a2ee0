/** What `lockmesh run` and its guard send to each other. Times are milliseconds since 1970. */

export interface Program {
  readonly file: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** When the guard sends SIGTERM and SIGKILL, unless a later order moves these times. */
export interface Limits {
  readonly termAt: number;
  readonly killAt: number;
}

export type Order =
  | { readonly type: 'start'; readonly program: Program; readonly limits: Limits }
  | { readonly type: 'renew'; readonly limits: Limits }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals }
  | { readonly type: 'kill' };

/** No process of the command runs. */
export type End =
  | { readonly type: 'exited'; readonly exitCode: number }
  | { readonly type: 'unstarted'; readonly code: string }
  | { readonly type: 'cut-short' };

export type News =
  /** The command has started, and its processes are now in these sessions. */
  | { readonly type: 'running'; readonly sessions: readonly number[] }
  /** The command has exited, but processes that it started still run. */
  | { readonly type: 'outlived' }
  | End;
