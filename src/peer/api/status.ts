/**
 * The state of a peer and its mesh at one moment, for people and for health checks.
 */

import type { ChangeStatus, VoterState } from './events.ts';

/** A voter, as seen from the peer that was asked. */
export interface VoterStatus {
  /** Its id. */
  readonly id: string;
  /** Where this peer dials the voter; `null` for itself. */
  readonly url: string | null;
  /** Whether it is the peer that was asked. */
  readonly self: boolean;
  /** Whether it votes. */
  readonly state: VoterState;
  /** Since when it is linked or unreachable, in milliseconds since 1970. */
  readonly since: number;
  /**
   * Why it is unreachable; `null` while it is linked. For this peer itself: why it cannot write its
   * state file, and so casts no new votes, or that it waits because of its mesh options.
   */
  readonly reason: string | null;
}

/** Which names can be locked now. Each name belongs to one group of voters. */
export interface GroupsStatus {
  /** The number of groups: 1, or with `replicas` the number of ways to choose that many voters. */
  readonly count: number;
  /** The number of groups in which a quorum votes. */
  readonly quorate: number;
  /** The ids of the voters of each group without a quorum; at most 100 groups. */
  readonly without: readonly (readonly string[])[];
}

/** What a peer has found at an address. */
export interface AddressStatus {
  /** `ip:port`, or the name of a socket file. */
  readonly address: string;
  /**
   * - `answers`: a peer of this service runs there.
   * - `refuses`: nothing listens there, or a peer with another `mesh` and another `discover`.
   * - `silent`: any other result, also a wrong secret.
   * - `unasked`: this peer has no recent result. While a mesh forms, only its oldest peer asks all.
   */
  readonly result: 'answers' | 'refuses' | 'silent' | 'unasked';
  /** The id of the peer that answers, or why the address is silent; otherwise `null`. */
  readonly detail: string | null;
  /** For programs: why the address is silent, such as `timeout` or `secret`, if that is known. */
  readonly cause?: string | undefined;
}

/**
 * What a peer with `discover` waits for. These steps end by themselves:
 *
 * - `asking`: the first answers of discovery and of other peers.
 * - `joining`: the links to the voters of a running mesh.
 * - `discovery-delay`: the end of `discoveryDelay`.
 * - `old-locks`: the end of the locks of the old mesh.
 *
 * The other codes are faults. Each is also a type of warning.
 */
export type WaitCode =
  | ('asking' | 'joining' | 'discovery-delay' | 'old-locks')
  | ('no-list' | 'not-listed' | 'port-in-use' | 'refusing-addresses' | 'silent-address');

/** What a peer knows through `discover`. */
export interface DiscoveryStatus {
  /** The DNS name with its port, the folder, or `the discover function`. */
  readonly source: string;
  /** This peer's address; `null` if its port is in use, or the address is not known yet. */
  readonly address: string | null;
  /** This peer's zone. */
  readonly zone: string;
  /** The latest answer of the source, sorted. A member does not ask while it has a quorum. */
  readonly list: readonly string[];
  /** The addresses of the list, and those that other peers have named, sorted. */
  readonly addresses: readonly AddressStatus[];
  /** When this peer's mesh was founded, in milliseconds since 1970; `null` without a mesh. */
  readonly foundedAt: number | null;
  /** Why this peer has no quorum, or what is wrong with the list of a voter; otherwise `null`. */
  readonly waiting: {
    /** For programs: what the peer waits for. */
    readonly code: WaitCode;
    /** For people: the same, with what to check. */
    readonly message: string;
  } | null;
}

/** A mesh option that has two values. A list of voters is its ids, with spaces between them. */
export interface OptionDifference {
  /** The name of the option, such as `lease`. */
  readonly name: string;
  /** Its value in the options of this peer. */
  readonly here: string;
  /** Its value in force. For `mixed-start`: its value on the first peer in `waitingFor`. */
  readonly there: string;
}

/**
 * Why the mesh does not have the options of a peer with fixed `voters`. The peer works meanwhile:
 *
 * - `old-voters`, `new-voters`: at most half of the voters in force, or of the new voters, have
 *   these options.
 * - `absent`, `recovering`: a new voter is not linked, or has just started.
 * - `old-version`: a linked peer is too old for a change. This blocks a peer that is not admitted.
 * - `two-steps`: the lists of voters share no id, or have more than 32 ids together.
 * - `pending`: the change is about to begin. After an abandoned change, it waits up to 8 leases.
 * - `outdated`: the mesh has changed since this peer started.
 * - `removed`: a removed voter still runs, and you can stop it. `waitingFor` lists such voters. It
 *   is empty if the removed voter is this peer.
 * - `outsiders`: the mesh has `members: true` only because the peers in `waitingFor` run.
 *
 * The peer cannot vote, or can take no lock:
 *
 * - `not-admitted`: the mesh has no members, and can admit this peer only while all voters run.
 * - `mixed-start`: no mesh exists, and the voters start with different options.
 * - `start-quorum`: too few of the voters in this peer's options answer.
 * - `lost-voters`: too few of the voters in force answer.
 * - `running-voters`: the same, but those in `waitingFor` still vote, so no new mesh forms.
 */
export type RolloutCode =
  | ('old-voters' | 'new-voters' | 'absent' | 'recovering' | 'old-version' | 'two-steps')
  | ('pending' | 'outdated' | 'removed' | 'outsiders')
  | ('not-admitted' | 'mixed-start' | 'start-quorum' | 'lost-voters' | 'running-voters');

/**
 * What a peer with fixed `voters` waits for, while its mesh options are not in force.
 *
 * The log has the `message` at the level `info`. It becomes the warning `mesh-options` after 10
 * min, or after 30 s if the wait is `blocking`.
 */
export interface RolloutStatus {
  /** Why it waits. */
  readonly code: RolloutCode;
  /** Whether this peer cannot vote, or can take no lock, until the wait ends. */
  readonly blocking: boolean;
  /** The options that differ. */
  readonly differences: readonly OptionDifference[];
  /** The ids of the voters in this peer's options, sorted. */
  readonly voters: readonly string[];
  /** The ids of the peers that it waits for. */
  readonly waitingFor: readonly string[];
  /** For people: what differs, what the peer waits for, and what to do. */
  readonly message: string;
}

/** What `peer.status()` returns. */
export interface PeerStatus {
  /** The peer's id. */
  readonly id: string;
  /** The name of its mesh. */
  readonly mesh: string;
  /** A number that increases at each start of this peer. */
  readonly incarnation: number;
  /**
   * - `starting`: the peer has not been ready yet. A restarted voter may take one lease. With
   *   `discover`, `discovery.waiting` says what the peer waits for. A peer with a quorum takes
   *   locks, but stays `starting` for up to two leases, until the mesh has chosen its voters.
   * - `ready`: a quorum of voters votes, for every name, and this peer too if it is a voter. A
   *   voter must also have copied the records of jobs.
   * - `unready`: the peer was ready before, and is not now. `voters` says which voters are missing,
   *   and `groups` which names can still be locked.
   * - `closing`, `closed`: new claims reject. A `drain` still serves waiters and holders.
   */
  readonly state: 'starting' | 'ready' | 'unready' | 'closing' | 'closed';
  /** How many of a name's voters must agree. */
  readonly quorum: number;
  /** How many voters a name has. */
  readonly replicas: number;
  /** The lease in force, in milliseconds. */
  readonly lease: number;
  /** The groups of voters that decide on names, and which of them have a quorum. */
  readonly groups: GroupsStatus;
  /** The voters in force, sorted by id. Empty while a peer with `discover` has no mesh. */
  readonly voters: readonly VoterStatus[];
  /** The ids of the non-voting members that are linked to this peer. */
  readonly members: readonly string[];
  /**
   * The number of the configuration in force. Each decided change adds 1. Fixed voters begin at 0.
   * With `discover`, it is 0 without a mesh, and each new mesh begins at 1.
   */
  readonly epoch: number;
  /** The change of the configuration that is under way; `null` without one, or once closed. */
  readonly change: ChangeStatus | null;
  /**
   * Why the mesh does not have this peer's mesh options. `null` if it has them or is changing, and
   * always with `discover`.
   */
  readonly rollout: RolloutStatus | null;
  /** What discovery has found, and what it waits for; `null` without the option `discover`. */
  readonly discovery: DiscoveryStatus | null;
  /** How many locks the peer holds. */
  readonly held: number;
  /** How many calls wait for a lock. Unlike in the metrics, candidates of elections count too. */
  readonly pending: number;
}

/** What `peer.health()` returns. It names no lock, peer or address. */
export interface PeerHealth {
  /** `false` only if a fault has closed the peer: restart the process. A quorum does not count. */
  readonly live: boolean;
  /** Whether the `state` of `status()` is `ready`: the peer is open, and a quorum votes. */
  readonly ready: boolean;
  /** For people: `ready`, or a reason such as `1 of 3 voters vote, 2 must`. */
  readonly message: string;
}
