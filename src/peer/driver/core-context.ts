/**
 * The objects that all parts of one peer share. They outlive a restart of its core.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type { Output } from '../../protocol/model/output.ts';
import { InternalError, type LockmeshError, PeerClosedError } from '../api/errors.ts';
import { messageOf } from '../api/words.ts';
import type { ObserverGate } from '../connections/observer-gate.ts';
import type { Port } from '../connections/port.ts';
import type { Emitter } from '../events/emitter.ts';
import type { Journal } from '../events/journal.ts';
import type { Log } from '../events/log.ts';
import type { Warner } from '../events/warnings.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Connection } from '../runtime/transport.ts';
import type { DurableState } from './durable-state.ts';

export interface SharedContext {
  readonly options: ResolvedOptions;
  /** Replaces `options.mesh` and `options.addresses`, which are only those of the start. */
  readonly mesh: CurrentMesh;
  readonly runtime: Runtime;
  readonly durable: DurableState;
  readonly port: Port;
  readonly log: Log;
  readonly emitter: Emitter;
  readonly warner: Warner;
  readonly journal: Journal;
  readonly life: Readonly<Life>;
}

/** What the cores of a peer need, and where they report. */
export interface CoreContext extends SharedContext {
  readonly observers: ObserverGate;
  /** `null` without `discover`. Discovery is built after the first core, and before its start. */
  discoveryHooks(): DiscoveryHooks | null;
  /** Never called for a core that has ended. */
  onOutput(output: PeerOutput): void;
  /** The remaining messages of this turn are about to leave. New claims still go with them. */
  onTurnEnding(): void;
  /** The running core ends. Only a founding in a folder keeps its locks (rule 13.17). */
  onRestarting(keepsLocks: boolean): void;
  /** A new core runs, and has no claims. The listener must first give it these inputs. */
  onRestarted(inheritedInputs: readonly Input[]): void;
  /** The peer cannot continue. */
  onFatal(error: LockmeshError): void;
}

/** The driver handles frames, links and saves. `MeshPeer` gets all other outputs. */
export type PeerOutput = Exclude<Output, { type: OfDriver }>;
type OfDriver = 'frame' | 'unlink' | 'clock-ahead' | 'persist' | 'save';

/** The first byte of a message of discovery. A frame begins with the head of an array. */
export const noteMark = 0xc0;

/** What each core tells the discovery of its peer. No method throws. */
export interface DiscoveryHooks {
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
    const message = `${act}: the peer closed because of a fatal error. See error.cause`;
    return new PeerClosedError(message, { cause });
  }
}

export function crashError(cause: unknown): InternalError {
  const why = messageOf(cause);
  const message = `This peer closed because of a bug in lockmesh. Please report it. Cause: ${why}`;
  return new InternalError(message, { cause });
}
