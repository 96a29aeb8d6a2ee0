/** The inputs and outputs of `Discovery`, and what each step knows of its own peer. */

import type { PeerId, Stamp } from '../model/ids.ts';
import type { Open, SurvivorEnded } from '../model/input.ts';
import type { Platform } from './platform.ts';
import type { FoundedMesh, Note, Report, Result } from './report.ts';

export interface DiscoveryOptions {
  readonly id: PeerId;
  readonly startedAt: number;
  readonly delayMs: number;
  /** The option `lease`. */
  readonly leaseMs: number;
  readonly platform: Platform;
  /** The option `advertise`. No interface shows that it leads to this peer (rule 13.2). */
  readonly advertise?: string | undefined;
}

/** The peer at the time of a step. */
export interface OwnState {
  /** By the monotonic clock. */
  readonly now: number;
  readonly wall: number;
  /** Where the peer accepts connections. Empty while its port is in use. */
  readonly addresses: readonly string[];
  readonly isPortInUse?: boolean;
  /** The address from which it has last dialled another peer. */
  readonly dialsFrom?: string | undefined;
  readonly phase: Note['phase'];
  /** Whether its socket file is gone, and cannot be restored (rule 13.13). */
  readonly isHidden: boolean;
  readonly mesh: FoundedMesh | null;
  readonly hasQuorum: boolean;
  /** The hybrid clock of its core. */
  readonly clock: Stamp;
  readonly holdsLocks: boolean;
  /** The peers that have sent their locks to this founder, until it opens (rule 13.17). */
  readonly gathered: readonly PeerId[];
  /** The addresses of the linked peers. */
  readonly linked: ReadonlySet<string>;
  readonly linkedIds: ReadonlySet<string>;
}

/** One answer of discovery. */
export interface Answer {
  readonly list: readonly string[];
  /** These addresses are asked too, but count only if a peer answers there (rule 13.3). */
  readonly extra?: readonly string[] | undefined;
  /** The listed addresses at which the platform runs no process now (rule 13.19). */
  readonly stopped?: readonly string[] | undefined;
  /** The listed addresses at which a process has just been restarted (rule 13.19). */
  readonly booting?:
    | readonly { readonly address: string; readonly startedAt: number }[]
    | undefined;
  /** The listed addresses whose processes the platform will end soon (rule 13.20). */
  readonly terminating?: readonly string[] | undefined;
  /** The zone of this peer, if the platform knows it (rule 13.20). */
  readonly zone?: string | undefined;
  /** Whether the pod of this peer does not declare the port. That never changes. */
  readonly lacksPort?: boolean | undefined;
  /** Whether it lacks the port, and its rollout replaces all pods that have it (rule 13.18). */
  readonly replacesAllVoters?: boolean | undefined;
  /** Why this peer must not found a mesh from this list, and the cure (rule 13.4). */
  readonly obstacle?: string | undefined;
}

export type ResignReason = 'founding' | 'pause' | 'newer-mesh' | 'hidden';

export type DiscoveryInput =
  | { readonly type: 'wake' }
  | ({ readonly type: 'listed' } & Answer)
  /** `isEmpty`: the source has answered that it knows no such name. */
  | { readonly type: 'list-failed'; readonly detail: string; readonly isEmpty?: boolean }
  | { readonly type: 'result'; readonly address: string; readonly result: Result }
  /** Another peer has asked. Its answer is the report from before this step. */
  | { readonly type: 'asked'; readonly report: Report };

/**
 * `resign`, `join` and `found` replace the core, and end its locks. In a folder, `gather` and
 * `open` stand for `found`, and `follow` joins between the two. These keep the locks (rule 13.17).
 */
export type DiscoveryOutput =
  | { readonly type: 'list' }
  | { readonly type: 'ask'; readonly address: string }
  | { readonly type: 'resign'; readonly reason: ResignReason }
  | { readonly type: 'join' | 'follow'; readonly mesh: FoundedMesh; readonly clock: Stamp }
  /** `survivors` have been in an earlier mesh, and may bring its records (rule 14.7). */
  | {
      readonly type: 'found';
      readonly address: string;
      readonly clock: Stamp;
      readonly survivors: readonly PeerId[];
    }
  /** `leaseMs`: the carried locks need at least this lease. */
  | {
      readonly type: 'gather';
      readonly address: string;
      readonly clock: Stamp;
      readonly leaseMs: number;
    }
  | Open
  | SurvivorEnded
  | { readonly type: 'two-meshes'; readonly since: number };
