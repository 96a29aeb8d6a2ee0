/** The state that Node would keep for the application in one simulated process. */

import { EventEmitter } from 'node:events';
import type { Peer } from '../../peer/api/peer.ts';

export class Application {
  /** The listeners that the application has added to `process`, for signals and for its exit. */
  readonly events: EventEmitter = new EventEmitter();
  /** The peer that `createPeer` returns. */
  peer: Peer | undefined;
  hasCreatedPeer = false;
  /** The process's own CommonJS modules by file name, once it has called `load`. */
  modules: Map<string, NodeJS.Module | 'loading'> | undefined;
  /** When the process first called `load`. */
  loadedAtUs: number | undefined;
  /** The packages of which this process has its own copy. */
  readonly copiedPackages: Set<string> = new Set();
  /** Number of referenced timers, sockets and pending requests, which keep a real process alive. */
  activeCount = 0;
  hasExited = false;
  exitCode = 0;
  /** Ends the simulated process. */
  onExit: (how: string) => void = () => {};
  /** The start of the process, on its monotonic clock. */
  readonly startedAt: number;

  constructor(startedAt: number) {
    this.startedAt = startedAt;
  }
}
