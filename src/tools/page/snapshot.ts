/**
 * What the browser asks and gets. The size of an answer does not grow with the number of locks
 * or jobs. All texts are printable, except a `key`: the exact name of a lock, to ask for it.
 */

import type { AddressRow } from '../report/discovery.ts';
import type { Finding } from '../report/findings.ts';
import type { JobCells } from '../report/job-rows.ts';

export const refreshMs = 1_000;

export type Health = 'good' | 'warning' | 'bad';

export interface Question {
  readonly search: string;
  /** The key of the chosen lock. If it is empty, the first row is chosen. */
  readonly lock: string;
  /** The search among the jobs. */
  readonly job?: string;
}

export interface Snapshot extends Overview {
  readonly rows: readonly Row[];
  /** Says what the rows leave out. */
  readonly note: string;
  readonly chosen: ChosenLock | null;
  /** `null` if no job is known. */
  readonly jobs: Jobs | null;
}

export interface Jobs {
  /** Counts all jobs, whatever the search is, like `alarm`. */
  readonly summary: string;
  /** Says how many jobs are overdue or have failed; `null` if there are none. */
  readonly alarm: string | null;
  readonly rows: readonly JobRow[];
  /** Says what the rows leave out. It may be empty. */
  readonly note: string;
}

export interface JobRow extends JobCells {
  /** Of the last run; `null` while it works, and before the first run. */
  readonly health: Health | null;
  readonly isOverdue: boolean;
}

/** The part that is equal for all tabs. */
export interface Overview {
  readonly at: number;
  readonly mesh: string;
  readonly from: string;
  readonly health: Health;
  readonly headline: string;
  readonly votes: string;
  /** A sentence on the epoch and its change; `null` for the first configuration. */
  readonly epoch: string | null;
  /** What the asked peer waits for; `null` unless it has `discover`, and waits. */
  readonly wait: string | null;
  /** `null` for fixed voters. */
  readonly discovery: Discovery | null;
  /** The lock with the longest wait; `null` if no call waits. */
  readonly worst: Row | null;
  /** Whether the counts leave out a peer that did not report. */
  readonly isPartial: boolean;
  readonly held: number;
  readonly waiting: number;
  /** Grants per second, the oldest figure first. */
  readonly rates: readonly number[];
  readonly voters: readonly Voter[];
  readonly members: readonly MapPeer[];
  readonly faults: readonly Finding[];
  /** The newest first, like `incidents`. */
  readonly handOvers: readonly HandOver[];
  readonly incidents: readonly Incident[];
}

export interface Discovery {
  /** Sentences on the source and the founding. */
  readonly text: string;
  readonly addresses: readonly AddressRow[];
  /** How many addresses are not listed. */
  readonly unlisted: number;
}

export interface MapPeer {
  readonly id: string;
  readonly health: Health;
  readonly roundTripMs: number | null;
  /** The voters to which this peer reports a link; `null` if the peer did not report. */
  readonly links: readonly string[] | null;
}

export interface Voter extends MapPeer {
  readonly state: string;
  readonly since: number | null;
  readonly address: string;
  readonly held: number | null;
  readonly waiting: number | null;
}

export interface Row {
  readonly key: string;
  readonly name: string;
  readonly holder: string;
  /** Such as `leader` or `shared`. Empty for a plain lock. */
  readonly kind: string;
  readonly age: string;
  readonly waiting: string;
  /** Whether a call has waited for more than one lease. */
  readonly isStuck: boolean;
}

export interface ChosenLock extends Pick<Row, 'key' | 'name' | 'isStuck'> {
  readonly why: string;
  readonly holders: readonly (Claim & { readonly token: number })[];
  readonly waiters: readonly Claim[];
  /** How many holders and waiters are not listed. */
  readonly unlisted: number;
  readonly steps: readonly string[];
  /** Belongs to the last step; `null` if the lock cannot be stolen. */
  readonly command: string | null;
}

export interface Claim {
  readonly peer: string;
  readonly since: number;
}

export interface HandOver {
  readonly at: number;
  readonly name: string;
  readonly from: string;
  readonly to: string;
}

export interface Incident {
  readonly at: number;
  readonly health: Health;
  readonly text: string;
}
