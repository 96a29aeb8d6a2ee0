/** Defines the objects that all parts of a peer share. They survive a replacement of its core. */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type { Output } from '../../protocol/model/output.ts';
import type { LockmeshError } from '../api/errors.ts';
import type { ObserverGate } from '../connections/observer-gate.ts';
import type { Port } from '../connections/port.ts';
import type { Emitter } from '../events/emitter.ts';
import type { Journal } from '../events/journal.ts';
import type { Log } from '../events/log.ts';
import type { Warnings } from '../events/warnings.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection } from '../runtime/transport.ts';
import type { DurableState } from './durable-state.ts';
import type { Lifecycle } from './lifecycle.ts';

export interface SharedContext {
  readonly options: ResolvedOptions;
  /** Current configuration. `options.mesh` and `options.addresses` hold only the initial one. */
  readonly mesh: CurrentMesh;
  readonly runtime: Runtime;
  readonly durable: DurableState;
  readonly port: Port;
  readonly log: Log;
  readonly emitter: Emitter;
  readonly warnings: Warnings;
  readonly journal: Journal;
  readonly lifecycle: Readonly<Lifecycle>;
}

/** Dependencies and callbacks that each core of a peer uses. */
export interface CoreContext extends SharedContext {
  readonly observers: ObserverGate;
  /**
   * Returns `null` without `discover`. This is a function because discovery is created after the
   * first core, although before that core starts.
   */
  discoveryHooks(): DiscoveryHooks | null;
  /** Receives an output. Never called for a core that has stopped. */
  onOutput(output: PeerOutput): void;
  /** Called just before this turn's remaining messages are sent. New claims are still included. */
  onTurnEnding(): void;
  /** Called before the core is replaced. Only a single-host bootstrap keeps locks (rule 13.17). */
  onRestarting(keepsLocks: boolean): void;
  /**
   * Called once a new core, without claims, is running. The core must receive `inheritedInputs`
   * before any other input.
   */
  onRestarted(inheritedInputs: readonly Input[]): void;
  /** Called when a fixed voter cannot link with this peer, but may run its jobs (rule 15.8). */
  onIncompatible(): void;
  /** Called when the peer cannot continue. */
  onFatal(error: LockmeshError): void;
}

/** Outputs that go to `MeshPeer`. The driver itself handles frames, links and saves. */
export type PeerOutput = Exclude<Output, { type: DriverOutputType }>;
type DriverOutputType = 'frame' | 'unlink' | 'clock-ahead' | 'persist' | 'save';

/** Callbacks through which a driver notifies its peer's discovery. None of them throws. */
export interface DiscoveryHooks {
  onSeeker(connection: Connection): void;
  onLinkUp(peer: PeerId): void;
  /** Handles a peer note, and returns whether it is valid. */
  onNote(peer: PeerId, bytes: Uint8Array, remote: string): boolean;
  /** Called when a link has closed or a dial has finished. */
  onStateChange(): void;
  /** Returns whether the next `checkPause` call will replace the core. */
  isResignDue(): boolean;
  /** Replaces the core after a long pause (rule 13.9). Called before each use of the core. */
  checkPause(): void;
}
