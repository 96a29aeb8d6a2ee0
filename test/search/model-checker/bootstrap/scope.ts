/** The bounds of one search in the bootstrap model. */

/**
 * How a peer begins. A voter, member or holder has just lost the quorum of the old mesh. In a
 * scope without a voter, the voter has exited. A `later` peer may start at any time.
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
  | 'lock expires';

export interface BootstrapScope {
  readonly name: string;
  readonly platform: keyof typeof timings;
  /** The peers a, b, c and so on, in the order of rule 13.4. */
  readonly peers: readonly Kind[];
  /** The peers that look up and ask. The others only answer and read reports. Default: a. */
  readonly active?: string;
  /** The peers that may crash or time out. Default: all but a. */
  readonly victims?: string;
  /** The peers that have just started, so that DNS may still omit them. */
  readonly unlisted?: string;
  /** How often each kind of action may happen, including the prelude. */
  readonly budgets: Partial<Record<Budget, number>>;
  /** How many questions and look-ups may be pending at a beat, besides `delays`. Default: 0. */
  readonly slowMax?: number;
  /** `discoveryDelay`, in place of the value in `timings`. A multiple of the beat. */
  readonly delayMs?: number;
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

export const timings: Readonly<Record<'directory' | 'dns', Timing>> = {
  directory: { beatMs: 250, delayMs: 250, leaseMs: 10_000 },
  // With a lease as long as the delay, the wait for old locks would mask errors in the delay.
  dns: { beatMs: 2_000, delayMs: 4_000, leaseMs: 2_000 },
};
