/**
 * How a process of the benchmark is told what it is: which client it runs, or which bare server.
 */

/** A client that locks, of the service on these ports of loopback. */
export type ClientSetup =
  | LockmeshSetup
  | DiscoverSetup
  | { readonly type: 'central'; readonly port: number }
  | FloorSetup
  | { readonly type: 'redis'; readonly port: number; readonly pipelines: boolean }
  | { readonly type: 'redlock'; readonly ports: readonly number[] };

/** What sends to all of these ports, and waits for half of the answers. */
export interface FloorSetup {
  readonly type: 'floor';
  readonly ports: readonly number[];
  /** How what is sent in a turn of the event loop leaves: all in one frame, or a frame each. */
  readonly batched: boolean;
  /** Whether a release is sent. */
  readonly releases: boolean;
}

/** A peer: one of the voters, if its id is theirs, or else a member. */
export interface LockmeshSetup {
  readonly type: 'lockmesh';
  readonly id: string;
  /** The ports that are dialled. */
  readonly voters: Readonly<Record<string, number>>;
  /** Where it listens; `null` for a member. */
  readonly port: number | null;
  /** Whether there are members. */
  readonly members: boolean;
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
  readonly type: 'central-server' | 'echo-server';
}

export type ProcessSetup = ClientSetup | WsServerSetup | { readonly type: 'relay-server' };
