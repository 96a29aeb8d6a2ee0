/**
 * Defines how discovery differs between a plain network, single-host mode and Kubernetes. The
 * `discover` option selects one of the three. A network guarantees the least, so the other two
 * start from its settings and explain their overrides.
 */

import { listGapMsMax } from './look-ups.ts';

/** Default interval between lookups, and between queries to one address (rule 13.3). */
export const pollMs = 1_000;

/**
 * Shorter interval for single-host mode without a quorum, and for a bootstrapping peer or closing
 * voter that is waiting for a response.
 */
export const quickPollMs = 100;

export interface Platform {
  /** Whether a running peer, which may hold locks, can be missing from the list (rule 13.7). */
  readonly hasUnlistedPeers: boolean;
  /** Whether a running peer's address can refuse connections (rule 13.8). */
  readonly hasFirewalls: boolean;
  /** Whether a paused instance can be unlisted, so that others bootstrap without it (rule 13.9). */
  readonly replacesPausedPeers: boolean;
  /** Whether a bootstrap may stop watching an address that cannot have a vote (rule 13.6). */
  readonly clearsAddresses: boolean;
  /** Whether peers carry their valid locks over to a new mesh (rule 13.17). */
  readonly carriesLocks: boolean;
  /** Whether peers send each other their lists, because a list may be truncated (rule 13.3). */
  readonly sharesLists: boolean;
  /** Whether a peer continues its lookups while it follows another peer (rule 13.4). */
  readonly followersLookUp: boolean;
  /** Whether the list comes from the Kubernetes API, which selects the `Listing` class. */
  readonly listsPods: boolean;
  /** Number of leases that an instance must run before the mesh grows for it (rule 13.10). */
  readonly probationLeases: number;
  /** Maximum number of additional dials to allow while others are slow or dead (rule 13.4). */
  readonly slowDialsMax: number;
  /**
   * Timeout for connecting and the handshake, after which an address is unresponsive (rule 13.3).
   */
  readonly dialTimeoutMs: number;
  /** Maximum interval between the lookups of an unlisted member (rule 13.2). */
  readonly memberLookUpMsMax: number;
  /** Maximum interval between the lookups of a member that only an operator can get listed. */
  readonly blockerLookUpMsMax: number;
  /** Returns the interval between the lookups of a voter, or of a peer without a quorum. */
  lookUpMs(peer: LookUpView): number;
}

interface LookUpView {
  readonly hasQuorum: boolean;
  readonly awaitsList: boolean;
  /** The number of listed addresses. */
  readonly listed: number;
  /** The lease of the peer's mesh, or `Infinity` if it has none. */
  readonly leaseMs: number;
}

/** Discovery through a DNS name or a function. */
export const network: Platform = {
  hasUnlistedPeers: true,
  hasFirewalls: true,
  replacesPausedPeers: true,
  clearsAddresses: true,
  carriesLocks: false,
  sharesLists: true,
  followersLookUp: true,
  listsPods: false,
  probationLeases: 1,
  slowDialsMax: 3,
  dialTimeoutMs: 5_000,
  memberLookUpMsMax: 60_000,
  blockerLookUpMsMax: 60_000,
  lookUpMs: () => pollMs,
};

/** Poll interval per listed peer in single-host mode, where all peers share the same CPUs. */
const pollMsPerPeer = 20;

/**
 * Single-host mode. Each peer has a socket file while it runs, so the list is exact (rule 13.13).
 */
export const singleHost: Platform = {
  ...network,
  hasUnlistedPeers: false,
  hasFirewalls: false,
  replacesPausedPeers: false,
  sharesLists: false,
  // Lookups by the peers that follow the bootstrapping peer would take CPU time from it.
  followersLookUp: false,
  // A deleted socket file may reappear, and a wait of only 250 ms does not need clear addresses.
  clearsAddresses: false,
  // The bootstrapping peer knows all holders, so it gathers their locks instead of waiting a lease.
  carriesLocks: true,
  // A third instance should not have to wait a lease to become ready.
  probationLeases: 0,
  // No address is dead here, so a slow dial indicates a busy machine.
  slowDialsMax: 1,
  // A dial takes four event-loop turns of a busy process.
  dialTimeoutMs: 15_000,
  lookUpMs: ({ hasQuorum, listed }) =>
    Math.min(listGapMsMax / 2, Math.max(hasQuorum ? pollMs : quickPollMs, pollMsPerPeer * listed)),
};

/** Lookup interval when no list is urgently needed, because each lookup loads the API server. */
const slowPollMs = 5_000;

/** Lookup interval of a voter in Kubernetes, which must notice a removed label (rule 13.22). */
const voterLookUpMs = 2_000;

/** Kubernetes. The API server lists every pod that has a `podIP`, untruncated (rule 13.18). */
export const kubernetes: Platform = {
  ...network,
  sharesLists: false,
  followersLookUp: false,
  listsPods: true,
  // A member must find itself in the list soon, because a closing voter may be waiting for it.
  memberLookUpMsMax: slowPollMs,
  // Back off without limit, because there may be hundreds of workers that the selector omits.
  blockerLookUpMsMax: Infinity,
  lookUpMs: ({ awaitsList, hasQuorum, leaseMs }) => {
    if (!hasQuorum) return awaitsList ? pollMs : slowPollMs;
    // An unlisted voter must read a list, and hand off its vote, within a lease (rule 13.22).
    return Math.min(awaitsList ? pollMs : voterLookUpMs, Math.ceil(leaseMs / 2));
  },
};
