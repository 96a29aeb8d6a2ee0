/** What peers with `discover` tell each other (protocol.md, section 13). */

import type { MeshOptions, MeshState } from '../model/configuration.ts';
import type { PeerId, Stamp } from '../model/ids.ts';

/** The mesh options that a rolling update may change. */
export type Wish = Pick<MeshOptions, 'allowSteal' | 'leaseMs' | 'maxClockDrift'>;

export interface Instance {
  readonly id: PeerId;
  /** By its own wall clock. It only orders the peers, so a wrong clock breaks no guarantee. */
  readonly startedAt: number;
  /** `null` if its port is in use. */
  readonly address: string | null;
}

/** What a peer sends on each link, and again when a field changes. */
export interface Note extends Instance {
  readonly zone: string;
  /** Its machine, if `zone` comes from the platform (rule 13.20). */
  readonly machine?: string | undefined;
  readonly wish: Wish;
  /** A peer drains from `close()` or its pod's deletion, and leaves once its work has ended. */
  readonly phase: 'open' | 'draining' | 'leaving';
  /** Whether the sender knows that the receiver leaves, and has no vote for it (rule 13.12). */
  readonly dismisses: boolean;
  /** For how long the sender has run. Older peers omit the optional fields. */
  readonly ageMs?: number | undefined;
  /** Whether the sender is `lockmesh run`. */
  readonly isCommand?: boolean | undefined;
  /** How long the sender's locks must outlast its process. Absent: for a lease (rule 13.16). */
  readonly takeoverMs?: number | undefined;
  /** The epoch that a voter finds settled, with the receiver counted; else 0 (rule 13.11). */
  readonly settledEpoch?: number | undefined;
}

export interface FoundedMesh {
  /** By the founder's wall clock. */
  readonly foundedAt: number;
  readonly state: MeshState;
}

/** When a peer last had a quorum (rule 13.5). */
export interface LastQuorum {
  /** By its own monotonic clock. Other peers only notice whether this value is new. */
  readonly at: number;
  readonly agoMs: number;
}

/** The question of a peer that looks for a mesh, and also the answer. */
export interface Report extends Instance {
  readonly mesh: FoundedMesh | null;
  readonly hasQuorum: boolean;
  /** `null` if it never had one. Older peers omit this field and the next. */
  readonly lastQuorum?: LastQuorum | null | undefined;
  readonly isLeaving?: boolean | undefined;
  /** At least every token that this peer knows (rule 13.7). */
  readonly clock: Stamp;
  /** The longest lease of its options and of its last mesh. */
  readonly leaseMs: number;
  /** Whether younger peers may leave the founding to this peer (rule 13.4). */
  readonly leads: boolean;
  /** Whether it has announced a founding (rule 13.4). */
  readonly isFounding: boolean;
  /** Only from a peer that carries its locks. If it founds, `mesh` is the new mesh (13.17). */
  readonly holdsLocks?: boolean | undefined;
  readonly wait: Wait | null;
  /** Its latest answer from discovery, while it has no quorum (rule 13.3). */
  readonly list: readonly string[];
}

/** Why a peer has no quorum yet. Older peers know only these codes, and omit optional fields. */
export type Wait =
  | { readonly code: 'asking' | 'port-in-use' }
  | {
      readonly code: 'not-listed';
      readonly obstacle?: string | undefined;
      /** Another peer that answers at the address in `advertise`. */
      readonly twin?: { readonly id: string; readonly address: string } | undefined;
    }
  | { readonly code: 'no-list' | 'joining'; readonly detail: string }
  | { readonly code: 'discovery-delay' | 'old-locks'; readonly leftMs: number }
  | {
      readonly code: 'refusing-addresses';
      readonly refusing: number;
      readonly listed: number;
      /** The first few that refuse. */
      readonly addresses?: readonly string[] | undefined;
    }
  | {
      readonly code: 'silent-address';
      readonly address: string;
      readonly forMs: number;
      readonly detail: string;
      /** As in `Result`. */
      readonly cause?: string | undefined;
    };

/** The result of one question. */
export type Result =
  | { readonly kind: 'answers'; readonly report: Report; readonly question: Report }
  | { readonly kind: 'refuses' }
  /** `cause` is the code of the fault, such as `timeout` or `secret`. */
  | { readonly kind: 'silent'; readonly detail: string; readonly cause?: string | undefined };

/** Whether that peer has left the address. */
export function showsEnd(result: Result, of: PeerId): boolean {
  return result.kind === 'answers' ? result.report.id !== of : result.kind === 'refuses';
}

/** Whether a peer runs there, but the two cannot share a mesh. */
export function showsOtherOptions(result: Result): boolean {
  return result.kind === 'silent' && ['mesh', 'secret', 'version'].includes(result.cause ?? '');
}

/** Sorts the oldest peer first. */
export function byAge(one: Omit<Instance, 'address'>, other: Omit<Instance, 'address'>): number {
  return one.startedAt - other.startedAt || Number(one.id > other.id) - Number(one.id < other.id);
}

export type Place = Pick<Report, 'id' | 'startedAt' | 'isFounding'>;

/** Sorts a peer first that has announced a founding, then the oldest (rule 13.4). */
export function byPlaceInLine(one: Place, other: Place): number {
  return Number(other.isFounding) - Number(one.isFounding) || byAge(one, other);
}

/** The voters in force, and those of the target. */
export function votersIn({ configuration, target }: MeshState): readonly PeerId[] {
  return [...configuration.voters, ...(target?.voters ?? [])];
}
