/** The bounds of one search in the bootstrap model. */

/**
 * How a peer begins. A voter, member or holder has just lost the quorum of the old mesh, unless
 * the scope `isHealthy`. In a scope without a voter, the voter has exited. A `later` peer may start
 * at any time.
 */
export type Kind = 'voter' | 'member' | 'holder' | 'new' | 'later';

export const budgetNames = [
  'beats',
  'crashes',
  // Questions and look-ups whose content is fixed some time before it arrives.
  'delays',
  'timeouts',
  // Reports of a quorum that may have been sent at any earlier time.
  'lateReports',
  'quorums',
  'locks',
  'moves',
  'partitions',
] as const;

export type Budget = (typeof budgetNames)[number];

export type Goal =
  | `${string} opens`
  | `opens after all ${Budget}`
  | 'opens with a carried lock'
  | 'opens beside an unlisted peer'
  | 'rival announcements'
  | 'second announcement'
  | 'return to the old mesh'
  | 'vote moves during the wait'
  | 'vote moves after the announcement'
  | 'unlisted voter'
  | `${string} gets the vote`
  | 'bootstrapping peer joins the old mesh'
  | 'lock expires'
  | 'announcement by a holder'
  | `${string} resigns as unlisted`
  | `${string} is listed by a voter`
  | `${string} reads an empty list`
  | `${string} is reported as stopped while it runs`
  | `${string} waits for a hidden voter`
  | 'unlisted voter hands off its vote'
  | 'announcement beside a hidden voter'
  | 'overlap with an unlisted holder';

export interface BootstrapScope {
  readonly name: string;
  /** The situation that the scope covers, which `--list` prints. */
  readonly description: string;
  readonly platform: keyof typeof timings;
  /** The peers a, b, c and so on, in the order of rule 13.4. */
  readonly peers: readonly Kind[];
  /** The peers that look up and ask. The others only answer and read reports. Default: a. */
  readonly active?: string;
  /** The peers that may crash or time out. Default: all but a. */
  readonly victims?: string;
  /** The peers that may get the vote. Default: all. */
  readonly successors?: string;
  /** The peers that have just started, so that the list may still omit them. */
  readonly unlisted?: string;
  /** The peers that DNS never lists, or that the selector does not match. */
  readonly neverListed?: string;
  /** The peers whose own lists omit them, as with a function that returns only the others. */
  readonly listsOnlyOthers?: string;
  /** The peers whose `discoveryDelay` is three times that of the others. */
  readonly longDelay?: string;
  /** The pods that may lose their label. */
  readonly unlabeled?: string;
  /** The pods whose containers have just restarted. The API still shows the previous ones. */
  readonly restarted?: string;
  /** The pods whose peers run in a sidecar, and so outlive the container with the port. */
  readonly sidecars?: string;
  /** The peers whose IP addresses the API still shows for dead pods. */
  readonly reusedAddresses?: string;
  readonly tokenNamesNoPod?: boolean;
  /** The peers that may release their locks. The locks of other peers only expire. */
  readonly releasing?: string;
  /** The peers that the `partition` action separates from the others, for the rest of the path. */
  readonly apart?: string;
  /** The peers that still reach both sides of the partition. */
  readonly bridges?: string;
  /** The peers whose queries across the partition may take any time. The others fail promptly. */
  readonly hanging?: string;
  /** Whether the partition is a firewall that refuses connections. By default, they time out. */
  readonly isFirewall?: boolean;
  /** The peers whose ports refuse all connections. Their own queries still work. */
  readonly closedPorts?: string;
  /** The peers that may start again after a crash, with the same address and ID. */
  readonly restartable?: string;
  /**
   * Whether the old mesh begins with its quorum. A voter then keeps its quorum, and a member keeps
   * its own while it reaches the voter. Peers with a quorum are linked, and a vote moves only over
   * a link, to a peer that offers an address.
   */
  readonly isHealthy?: boolean;
  /** How long an unlisted holder's lock may outlast an opening (rule 13.22). Default: 0. */
  readonly overlapMsMax?: number;
  /** How late a delayed look-up may arrive. By default, there is no limit. */
  readonly lookUpMsMax?: number;
  /** How often each kind of action may happen, including the prelude. */
  readonly budgets: Partial<Record<Budget, number>>;
  /** How many questions and look-ups may be pending at a beat, besides `delays`. Default: 0. */
  readonly slowMax?: number;
  /** Replaces values in `timings`. Each must be a multiple of the beat. */
  readonly timing?: Partial<Timing>;
  /** By default, a path with only one active peer ends when that peer opens its mesh. */
  readonly continuesAfterOpening?: boolean;
  /** The first actions, separated by commas. */
  readonly prelude?: string;
  readonly goals: readonly Goal[];
  /** A mutant of the modelled driver: all meshes that one peer announces have the same origin. */
  readonly repeatsOrigin?: boolean;
}

export interface Timing {
  readonly beatMs: number;
  readonly delayMs: number;
  readonly leaseMs: number;
}

export const timings: Readonly<Record<'directory' | 'dns' | 'kubernetes', Timing>> = {
  directory: { beatMs: 250, delayMs: 250, leaseMs: 10_000 },
  // With a lease as long as the delay, the wait for old locks would mask errors in the delay.
  dns: { beatMs: 2_000, delayMs: 4_000, leaseMs: 2_000 },
  kubernetes: { beatMs: 2_000, delayMs: 2_000, leaseMs: 2_000 },
};
