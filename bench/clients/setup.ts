/**
 * How a process of the benchmark is told what it is: which client it runs, or which bare server.
 */

/** A client that locks, of the service on these ports of loopback. */
export type ClientSetup =
  | LockmeshSetup
  | DiscoverSetup
  | FloorSetup
  | { readonly type: 'redis'; readonly port: number; readonly pipelines: boolean }
  | { readonly type: 'redlock'; readonly ports: readonly number[] };

/** What sends to all of these ports, and waits for the first response. */
export interface FloorSetup {
  readonly type: 'floor';
  readonly ports: readonly number[];
  /** Whether a release is sent. */
  readonly releases: boolean;
}

/** One of the fixed voters. */
export interface LockmeshSetup {
  readonly type: 'lockmesh';
  readonly id: string;
  /** The ports that are dialled. */
  readonly voters: Readonly<Record<string, number>>;
  /** Where it listens. */
  readonly port: number;
  /** Whether it first takes one lock, to check that it needs the votes of other processes. */
  readonly probes: boolean;
  /** Whether it seals its links. */
  readonly seals: boolean;
}

/** A peer in single-host mode. */
export interface DiscoverSetup {
  readonly type: 'discover';
  readonly directory: string;
  /** The path of a module that exports `createPeer`. */
  readonly entry: string;
}

/** A bare server over WebSockets, on a free port that it tells. */
export interface WsServerSetup {
  readonly type: 'echo-server';
}

export type ProcessSetup = ClientSetup | WsServerSetup | { readonly type: 'relay-server' };
