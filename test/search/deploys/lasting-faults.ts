/**
 * The rows of the deploy table in which a network fault is never repaired.
 *
 * Hosts are named by role. x, y and z are the voters when the fault begins, and m, n and o are
 * members. A fault has one or more parts:
 *
 *     x-y      no traffic passes between x and y
 *     x>y      no traffic passes from x to y
 *     x!y      a firewall resets and refuses the connections between x and y
 *     in:x     new connections to x are dropped
 *     in!x     new connections to x are refused
 *     out:x    new connections from x are dropped
 */

type Voter = 'x' | 'y' | 'z';

/** What happens during the fault. A crashed host restarts, and a dead one stays off and listed. */
export type FaultEvent =
  `${'restart' | 'crash'} ${Voter}` | `${'restart' | 'replace'} all` | 'nothing' | 'add' | 'x dies';

export interface LastingFault {
  readonly name: string;
  readonly hosts: number;
  readonly parts: readonly string[];
  readonly event: FaultEvent;
  /** Whether each host also keeps a lock. That delays voter changes, which can hide a lockout. */
  readonly holdsLocks: boolean;
  /** Whether every host that fixed voters serve must be served. */
  readonly isGuaranteed: boolean;
  /** The releases that this row may be worse than. Add one only if an issue accepts that. */
  readonly mayBeWorseThan?: readonly string[];
}

/** The ways to assign the roles to the three voters. */
export const placements: readonly string[] = ['xyz', 'yzx', 'zxy', 'zyx', 'yxz', 'xzy'];

const mainEvents: readonly FaultEvent[] = ['nothing', 'restart z', 'crash z', 'x dies'];

/** Enough for a fault in which y is interchangeable with x or z. */
const symmetricEvents: readonly FaultEvent[] = [
  ...mainEvents,
  'restart x',
  'crash x',
  'restart all',
  'replace all',
  'add',
];

/** One broken link, or one closed port. */
const singleFaults = ['x-y', 'x>y', 'x!y', 'in:x', 'in!x'];

/** With six hosts, m is in the zone of x, and n is in the zone of y. */
const twoZones = 'x-y x-n m-y m-n';

/** With x-y, x>y and x-y x-z, these are all 15 patterns of directed links among three hosts. */
const otherPatterns = [
  'x>y x>z',
  'y>x x>z',
  'y>x z>x',
  'x-y x>z',
  'x-y z>x',
  'x>y x>z y>z',
  'x>y z>x y>z',
  'x-y x>z y>z',
  'x-y z>x y>z',
  'x-y z>x z>y',
  'x-y x-z y>z',
  'x-y x-z y-z',
];

function rows(
  hosts: number,
  faults: readonly string[],
  events: readonly FaultEvent[],
): LastingFault[] {
  return faults.flatMap((fault) =>
    events.flatMap((event) =>
      [false, true].map((holdsLocks) => ({
        name: `lasting ${fault}, ${event}, ${holdsLocks ? 'held' : 'short'} locks (${hosts})`,
        hosts,
        parts: fault.split(' '),
        event,
        holdsLocks,
        isGuaranteed: hosts === 3 && singleFaults.includes(fault),
      })),
    ),
  );
}

export const lastingFaults: readonly LastingFault[] = [
  rows(3, [...singleFaults, 'x-y x-z', 'out:x'], symmetricEvents),
  rows(3, ['x>y'], ['restart y', 'crash y']),
  rows(3, otherPatterns, ['nothing']),
  rows(4, ['x-y', 'x-m', 'x-y x-m', 'x-y x-z', 'x-y z-m', 'in:x'], mainEvents),
  rows(5, ['x-y', 'x-y x-m x-n', twoZones], mainEvents),
  rows(6, [twoZones], mainEvents),
].flat();
