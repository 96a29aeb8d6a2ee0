/**
 * All that differs between a network, a folder and Kubernetes. The option `discover` chooses one
 * of the three. A network promises least, so the other two say what they can leave out, and why.
 */

import { blindMs } from './look-ups.ts';

/** From one look-up or question to the next (rule 13.3). */
export const pollMs = 1_000;

/** The same in a folder without a quorum, and where a founder or a closing voter waits. */
export const quickPollMs = 100;

export interface Platform {
  /** Whether a running peer may be missing from the list. It may hold locks (rule 13.7). */
  readonly hasUnlistedPeers: boolean;
  /** Whether the address of a running peer may refuse (rule 13.8). */
  readonly hasFirewalls: boolean;
  /** Whether a paused instance may leave the list, so that others found without it (rule 13.9). */
  readonly replacesPausedPeers: boolean;
  /** Whether a founder may stop watching an address that cannot have a vote (rule 13.6). */
  readonly clearsAddresses: boolean;
  /** Whether all peers take their valid locks into a new mesh (rule 13.17). */
  readonly carriesLocks: boolean;
  /** Whether peers send each other their lists, because a list may be truncated (rule 13.3). */
  readonly sharesLists: boolean;
  /** Whether a peer goes on looking up while it follows another (rule 13.4). */
  readonly followersLookUp: boolean;
  /** Whether a peer offers its address, and so may vote, before its list has it (rule 13.2). */
  readonly votesUnlisted: boolean;
  /** For how many leases an instance must run, before the mesh grows for it (rule 13.10). */
  readonly probationLeases: number;
  /** How many slow dials let another dial begin, because an address may be dead (rule 13.4). */
  readonly slowDialsMax: number;
  /** An address is unresponsive if its connection and handshake take longer (rule 13.3). */
  readonly dialTimeoutMs: number;
  /** From one look-up to the next, at most, for a member that is not listed (rule 13.2). */
  readonly memberLookUpMsMax: number;
  /** The same, if only an operator can remove the cause. */
  readonly obstacleLookUpMsMax: number;
  /** From one look-up to the next, for a voter or a peer without a quorum. */
  lookUpMs(peer: { hasQuorum: boolean; awaitsList: boolean; listed: number }): number;
}

/** A DNS name, or a function. */
export const network: Platform = {
  hasUnlistedPeers: true,
  hasFirewalls: true,
  replacesPausedPeers: true,
  clearsAddresses: true,
  carriesLocks: false,
  sharesLists: true,
  followersLookUp: true,
  votesUnlisted: true,
  probationLeases: 1,
  slowDialsMax: 3,
  dialTimeoutMs: 5_000,
  memberLookUpMsMax: 60_000,
  obstacleLookUpMsMax: 60_000,
  lookUpMs: () => pollMs,
};

/** The peers of a folder share their processors, so each of them slows the poll down. */
const pollMsPerPeer = 20;

/** Each peer has a socket file, from its start to its end. So the list is exact (rule 13.13). */
export const folder: Platform = {
  ...network,
  hasUnlistedPeers: false,
  hasFirewalls: false,
  replacesPausedPeers: false,
  sharesLists: false,
  // Followers share their CPU with the bootstrapping peer.
  followersLookUp: false,
  // A deleted socket file may return. And a wait of 250 ms needs no such shortcut.
  clearsAddresses: false,
  // The founder knows all holders, so it can gather their locks instead of waiting for a lease.
  carriesLocks: true,
  // A third instance must not wait a lease to be ready.
  probationLeases: 0,
  // No address is dead, so a slow dial shows a busy machine.
  slowDialsMax: 1,
  // A dial takes four event-loop turns of a busy process.
  dialTimeoutMs: 15_000,
  lookUpMs: ({ hasQuorum, listed }) =>
    Math.min(blindMs / 2, Math.max(hasQuorum ? pollMs : quickPollMs, pollMsPerPeer * listed)),
};

/** Each list costs the API server. */
const calmPollMs = 5_000;

/** The API server lists each pod that has its `podIP`, and truncates no list (rule 13.18). */
export const kubernetes: Platform = {
  ...network,
  sharesLists: false,
  followersLookUp: false,
  // A pod may run long before it is listed. Without a vote, it is no danger to a founder.
  votesUnlisted: false,
  // A closing voter may wait until this member has seen its own address.
  memberLookUpMsMax: calmPollMs,
  // Hundreds of workers may run outside the selector.
  obstacleLookUpMsMax: Infinity,
  lookUpMs: ({ awaitsList }) => (awaitsList ? pollMs : calmPollMs),
};
