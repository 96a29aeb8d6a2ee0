/**
 * The state of a peer and its mesh at one moment, for people and for health checks.
 */

import type { ChangeStatus, VoterState } from './events.ts';

/** The status of a voter, as seen by the peer that reports it. */
export interface VoterStatus {
  /** The id of the voter. */
  readonly id: string;
  /** URL that this peer uses to connect to the voter, or `null` if the voter is this peer. */
  readonly url: string | null;
  /** Whether the voter is this peer. */
  readonly self: boolean;
  /** Whether the voter is voting, recovering or unreachable. */
  readonly state: VoterState;
  /**
   * Time at which the voter connected or became unreachable, in milliseconds since the Unix epoch.
   */
  readonly since: number;
  /**
   * Reason why the voter is unreachable, or `null` while it is connected. If the voter is this
   * peer, the reason explains why it is not voting: either it cannot write its state file, or it is
   * waiting because of its mesh-wide options.
   */
  readonly reason: string | null;
}

/**
 * Quorum status of the voter groups. Each lock name is assigned to one group, and can only be
 * locked while that group has a quorum.
 */
export interface GroupsStatus {
  /**
   * Total number of groups. With `replicas`, it is the number of possible combinations of that many
   * voters. Otherwise, it is 1.
   */
  readonly count: number;
  /** Number of groups that have a quorum. */
  readonly quorate: number;
  /** The voter ids of each group that has no quorum, for up to 100 groups. */
  readonly without: readonly (readonly string[])[];
}

/** The result of probing a discovered address. */
export interface AddressStatus {
  /** `ip:port`, or the name of a socket file. */
  readonly address: string;
  /**
   * The outcome of the probe:
   *
   * - `answers`: a peer of this service is running at the address.
   * - `refuses`: nothing is listening at the address, or the peer there has both a different `mesh`
   *   name and a different `discover` option.
   * - `silent`: any other outcome, including a secret mismatch.
   * - `unasked`: this peer has not probed the address recently. During bootstrap, only the oldest
   *   peer probes every address.
   */
  readonly result: 'answers' | 'refuses' | 'silent' | 'unasked';
  /** The id of the peer that responded, or the reason for a `silent` result. Otherwise `null`. */
  readonly detail: string | null;
  /** Machine-readable reason for a `silent` result, such as `timeout` or `secret`, if known. */
  readonly cause?: string | undefined;
}

/**
 * Identifies what a peer with `discover` is waiting for. The following codes are normal steps that
 * need no action:
 *
 * - `asking`: waiting for the first responses from the discovery source and from other peers.
 * - `joining`: connecting to the voters of a running mesh.
 * - `discovery-delay`: waiting for `discoveryDelay` to elapse.
 * - `old-locks`: waiting for the locks of the previous mesh to expire.
 *
 * All other codes indicate a problem, and each has a warning type with the same name.
 */
export type WaitCode =
  | ('asking' | 'joining' | 'discovery-delay' | 'old-locks')
  | ('no-list' | 'not-listed' | 'port-in-use' | 'refusing-addresses' | 'silent-address');

/** The discovery status of a peer that uses the `discover` option. */
export interface DiscoveryStatus {
  /** The discovery source, such as a DNS name and port, a directory, or `the discover function`. */
  readonly source: string;
  /** This peer's address, or `null` if its port is in use or the address is not known yet. */
  readonly address: string | null;
  /** This peer's zone. */
  readonly zone: string;
  /**
   * The addresses that discovery last returned, sorted. A non-voting member does not refresh them
   * while it has a quorum.
   */
  readonly list: readonly string[];
  /** The status of each address in `list` and each address reported by other peers, sorted. */
  readonly addresses: readonly AddressStatus[];
  /**
   * Time at which this peer's mesh was bootstrapped, in milliseconds since the Unix epoch, or
   * `null` if the peer has not joined a mesh.
   */
  readonly foundedAt: number | null;
  /**
   * Reason why this peer has no quorum or, on a voter, a problem with its discovery results.
   * Otherwise `null`.
   */
  readonly waiting: {
    /** Machine-readable code for what the peer is waiting for. */
    readonly code: WaitCode;
    /** Human-readable explanation, including what to check. */
    readonly message: string;
  } | null;
}

/**
 * A mesh-wide option whose value on this peer differs from the value in the mesh. A list of voters
 * is represented as space-separated ids.
 */
export interface OptionDifference {
  /** The name of the option, such as `lease`. */
  readonly name: string;
  /** The value configured on this peer. */
  readonly here: string;
  /**
   * The value currently in effect. With the `mixed-start` code, it is the value configured on the
   * first peer in `waitingFor`.
   */
  readonly there: string;
}

/**
 * The reason why a peer's mesh-wide options have not taken effect in a mesh with fixed `voters`.
 * With the following codes, the peer keeps working in the meantime:
 *
 * - `old-voters`: the options are not configured on a majority of the current voters yet.
 * - `new-voters`: the options are not configured on a majority of the new voters yet.
 * - `absent`: a new voter is not connected.
 * - `recovering`: a new voter has only just started.
 * - `old-version`: a connected peer runs a version of lockmesh that is too old to support
 *   configuration changes. This blocks any peer that has not been admitted to the mesh yet.
 * - `two-steps`: the old and new voter lists have no id in common, or have more than 32 ids between
 *   them.
 * - `pending`: the change is about to start. After an abandoned change, this can take up to 8
 *   leases.
 * - `outdated`: the mesh's configuration has changed since this peer started.
 * - `removed`: a removed voter is still running and can be stopped. `waitingFor` lists these
 *   voters, and is empty if the removed voter is this peer.
 * - `outsiders`: the mesh only has `members: true` because the peers in `waitingFor` are running.
 *
 * With the following codes, the peer cannot vote or cannot acquire locks:
 *
 * - `not-admitted`: the mesh does not allow members, and can only admit this peer while all voters
 *   are running.
 * - `mixed-start`: no mesh exists yet, and the voters were started with different options.
 * - `start-quorum`: too few of the voters configured on this peer are responding.
 * - `lost-voters`: too few of the current voters are responding.
 * - `running-voters`: too few of the current voters are responding, but those in `waitingFor` are
 *   still voting, which prevents a new mesh from forming.
 */
export type RolloutCode =
  | ('old-voters' | 'new-voters' | 'absent' | 'recovering' | 'old-version' | 'two-steps')
  | ('pending' | 'outdated' | 'removed' | 'outsiders')
  | ('not-admitted' | 'mixed-start' | 'start-quorum' | 'lost-voters' | 'running-voters');

/**
 * Describes what a peer with fixed `voters` is waiting for while its mesh-wide options have not
 * taken effect.
 *
 * The `message` is logged at the `info` level. It is escalated to a `mesh-options` warning after 10
 * minutes, or after 30 s if `blocking` is `true`.
 */
export interface RolloutStatus {
  /** The reason for the wait. */
  readonly code: RolloutCode;
  /** Whether the wait prevents this peer from voting or from acquiring locks. */
  readonly blocking: boolean;
  /** The options that differ. */
  readonly differences: readonly OptionDifference[];
  /** The ids of the voters configured on this peer, sorted. */
  readonly voters: readonly string[];
  /** The ids of the peers that this peer is waiting for. */
  readonly waitingFor: readonly string[];
  /** Human-readable description of what differs, what the peer is waiting for, and what to do. */
  readonly message: string;
}

/** The return value of `peer.status()`. */
export interface PeerStatus {
  /** The peer's id. */
  readonly id: string;
  /** The name of the mesh. */
  readonly mesh: string;
  /** A number that increases each time this peer starts. */
  readonly incarnation: number;
  /**
   * The lifecycle state of the peer:
   *
   * - `starting`: the peer has not become ready yet, which can take one lease for a restarted
   *   voter. With `discover`, check `discovery.waiting` to see what it is waiting for. A peer that
   *   has a quorum can already acquire locks, but remains in this state for up to two leases while
   *   the mesh chooses its voters.
   * - `ready`: a quorum of voters is voting for every lock name. If this peer is a voter, it is
   *   also voting and has copied the job history.
   * - `unready`: the peer was ready earlier, but no longer is. Check `voters` to see which voters
   *   are missing, and `groups` to see which names can still be locked.
   * - `closing`, `closed`: new lock requests are rejected. Existing holders and waiters are still
   *   served during the `drain` period.
   */
  readonly state: 'starting' | 'ready' | 'unready' | 'closing' | 'closed';
  /** Number of voters that must agree to grant a lock. */
  readonly quorum: number;
  /** Number of voters responsible for each lock name. */
  readonly replicas: number;
  /** The current lease, in milliseconds. */
  readonly lease: number;
  /** The groups of voters responsible for lock names, and which of them have a quorum. */
  readonly groups: GroupsStatus;
  /** The current voters, sorted by id. Empty until a peer with `discover` has joined a mesh. */
  readonly voters: readonly VoterStatus[];
  /** The ids of the non-voting members that are connected to this peer. */
  readonly members: readonly string[];
  /**
   * Version number of the current configuration, which increases by 1 with each committed change.
   * With fixed voters, it starts at 0. With `discover`, it is 0 while the peer has no mesh, and
   * starts at 1 in each new mesh.
   */
  readonly epoch: number;
  /** The configuration change in progress, or `null` if there is none or the peer is closed. */
  readonly change: ChangeStatus | null;
  /**
   * Reason why this peer's mesh-wide options have not taken effect. It is `null` if they are in
   * effect or a change is in progress, and is always `null` with `discover`.
   */
  readonly rollout: RolloutStatus | null;
  /** Discovery results and progress, or `null` if the `discover` option is not set. */
  readonly discovery: DiscoveryStatus | null;
  /** Number of locks that this peer holds. */
  readonly held: number;
  /**
   * Number of calls that are waiting for a lock. Unlike the corresponding metric, it includes
   * election candidates.
   */
  readonly pending: number;
}

/** The return value of `peer.health()`. It contains no lock names, peer ids or addresses. */
export interface PeerHealth {
  /**
   * Liveness of the peer. It is only `false` if a fatal error has closed the peer, in which case
   * you should restart the process. Losing the quorum does not affect it.
   */
  readonly live: boolean;
  /**
   * Readiness of the peer. It is `true` when `status().state` is `ready`, which means that the peer
   * is open and has a quorum.
   */
  readonly ready: boolean;
  /** Human-readable status: `ready`, or a reason such as `1 of 3 voters voting, 2 required`. */
  readonly message: string;
}
