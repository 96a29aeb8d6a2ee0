/**
 * The objects that all parts of one peer share. They outlive a restart of its core.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import { type LockmeshError, PeerClosedError } from '../api/errors.ts';
import type { ObserverGate } from '../connections/observer-gate.ts';
import type { Journal } from '../events/journal.ts';
import type { Log } from '../events/log.ts';
import type { Warner } from '../events/warnings.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection, Transport } from '../runtime/transport.ts';
import type { DurableState } from './durable-state.ts';

export interface PeerContext {
  readonly options: ResolvedOptions;
  /** Replaces `options.mesh` and `options.addresses`, which are only those of the start. */
  readonly mesh: CurrentMesh;
  readonly runtime: Runtime;
  readonly durable: DurableState;
  readonly log: Log;
  readonly warner: Warner;
  readonly life: Readonly<Life>;
}

export interface CoreContext extends PeerContext {
  readonly journal: Journal;
  readonly observers: ObserverGate;
  /** `null` without `discover`. */
  readonly discovery: DiscoveryHooks | null;
}

/** The first byte of a message of discovery. A frame begins with the head of an array. */
export const noteMark = 0xc0;

/** What each core tells the discovery of its peer. No method throws. */
export interface DiscoveryHooks {
  /** Its listener outlasts each core. */
  readonly transport: Transport;
  onSeeker(connection: Connection): void;
  onLinkUp(peer: PeerId): void;
  /** @returns whether the message is valid */
  onNote(peer: PeerId, bytes: Uint8Array, remote: string): boolean;
  /** A link or a dial has ended. */
  onNews(): void;
  /** Whether the next `checkPause` replaces the core. */
  hasSlept(): boolean;
  /** Comes before each use of the core, and replaces the core after a long pause (rule 13.9). */
  checkPause(): void;
}

/**
 * The life cycle of a peer. Only `MeshPeer` changes it.
 *
 *     open ──close({ drain })──▶ draining ──▶ closing ──▶ closed
 *       └──close(), a bug, or another process with this id──▶ closing
 */
export class Life {
  state: 'open' | 'draining' | 'closing' | 'closed' = 'open';
  /** Why the peer closed by itself. */
  failure: LockmeshError | undefined;

  /** @param act the start of the message, such as `Cannot query` */
  closedError(act: string): PeerClosedError {
    const cause = this.failure;
    if (cause === undefined) return new PeerClosedError(`${act}: the peer was closed`);
    const message = `${act}: the peer closed because of a fault. See error.cause`;
    return new PeerClosedError(message, { cause });
  }
}
