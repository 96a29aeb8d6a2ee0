/**
 * The types of the `Discovery` state machine: options, inputs, outputs and the peer's own state.
 */

import type { PeerId, Stamp } from '../model/ids.ts';
import type { Open, SurvivorEnded } from '../model/input.ts';
import type { Platform } from './platform.ts';
import type { PodFacts } from './pod-facts.ts';
import type { BootstrappedMesh, LinkedNote, Note, Report, Result } from './report.ts';

export interface DiscoveryOptions {
  readonly id: PeerId;
  readonly startedAt: number;
  readonly delayMs: number;
  /** The `lease` option. */
  readonly leaseMs: number;
  readonly platform: Platform;
  /**
   * The `advertise` option. Unlike a network interface's address, it might not lead to this peer
   * (rule 13.2).
   */
  readonly advertise?: string | undefined;
}

/** This peer's state at the time of a step. */
export interface OwnState {
  /** The monotonic time. */
  readonly now: number;
  readonly wall: number;
  /** The addresses at which the peer accepts connections. Empty while its port is in use. */
  readonly addresses: readonly string[];
  readonly isPortInUse?: boolean;
  /** The local address of the peer's latest outgoing connection. */
  readonly dialsFrom?: string | undefined;
  readonly phase: Note['phase'];
  /** Whether the peer's socket file is missing and cannot be restored (rule 13.13). */
  readonly isHidden: boolean;
  readonly mesh: BootstrappedMesh | null;
  readonly hasQuorum: boolean;
  /** The core's hybrid clock. */
  readonly clock: Stamp;
  readonly holdsLocks: boolean;
  /** During this peer's bootstrap, the peers that have sent it their locks (rule 13.17). */
  readonly gathered: readonly PeerId[];
  /** The addresses of the linked peers. */
  readonly linked: ReadonlySet<string>;
  readonly linkedIds: ReadonlySet<string>;
  readonly linkedNotes: readonly LinkedNote[];
  /** The addresses of the peers whose links have timed out since the last step (rule 13.8). */
  readonly timedOut?: ReadonlyMap<PeerId, string> | undefined;
  /** The timed-out voters whose hosts have reset a later connection, and accepted none since. */
  readonly reset?: ReadonlySet<PeerId> | undefined;
}

/** The result of one lookup in the discovery source. */
export interface LookUpResult {
  readonly list: readonly string[];
  /** Addresses that are also queried, but count only if a peer responds there (rule 13.3). */
  readonly extra?: readonly string[] | undefined;
  /** Set only in Kubernetes. */
  readonly podFacts?: PodFacts | undefined;
  /** The bootstrap blocker: why this list must not cause a bootstrap, and the fix (rule 13.4). */
  readonly blocker?: string | undefined;
}

export type ResignReason = 'bootstrap' | 'pause' | 'newer-mesh' | 'hidden' | 'unlisted';

export type DiscoveryInput =
  | { readonly type: 'wake' }
  | ({ readonly type: 'listed' } & LookUpResult)
  /** `isEmpty` means that the discovery source reported "no such name". */
  | { readonly type: 'list-failed'; readonly detail: string; readonly isEmpty?: boolean }
  | { readonly type: 'result'; readonly address: string; readonly result: Result }
  /** A query from another peer. The response is this peer's report from before this step. */
  | { readonly type: 'asked'; readonly report: Report };

/**
 * An action for the peer to perform. `resign`, `join` and `bootstrap` replace the core, and its
 * locks are lost. In single-host mode, `gather` and then `open` take the place of `bootstrap`, and
 * other peers join in between with `follow`. `gather`, `open` and `follow` keep the locks
 * (rule 13.17).
 */
export type DiscoveryOutput =
  | { readonly type: 'list' }
  | { readonly type: 'ask'; readonly address: string }
  /** Opens a link to a member that may be unable to dial this voter (rule 13.23). */
  | { readonly type: 'dial'; readonly peer: PeerId; readonly address: string }
  | { readonly type: 'resign'; readonly reason: ResignReason }
  | { readonly type: 'join' | 'follow'; readonly mesh: BootstrappedMesh; readonly clock: Stamp }
  /** `survivors` were in an earlier mesh, and may have its records (rule 14.7). */
  | {
      readonly type: 'bootstrap';
      readonly address: string;
      readonly clock: Stamp;
      readonly survivors: readonly PeerId[];
    }
  /** `leaseMs` is the minimum lease that the carried-over locks need. */
  | {
      readonly type: 'gather';
      readonly address: string;
      readonly clock: Stamp;
      readonly leaseMs: number;
    }
  | Open
  | SurvivorEnded
  /** Warns that this unlisted peer is giving up, or has given up, its vote (rule 13.22). */
  | { readonly type: 'unlisted' }
  | { readonly type: 'two-meshes'; readonly since: number };
