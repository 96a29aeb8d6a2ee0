/** Faults and their mesh as plain data. Numbers are whole, and hosts are indices. */

import type { Kill } from '../world/host.ts';
import type { Latency } from '../world/latency.ts';
import type { Mishap } from '../world/link.ts';
import type { ClockSetting } from '../world/machine-clock.ts';
import type { Death } from '../world/network.ts';
import type { Point } from '../world/point.ts';

/**
 * Which nodes a partition separates, by their order.
 *
 * - `halves`: the first half from the second.
 * - `minority`: the first few, fewer than half, from the others.
 * - `isolate`: the first from all others.
 * - `bridge`: two halves from each other. The first node reaches both.
 * - `ring`: each node reaches a majority, and no two nodes the same one. Three nodes stay linked.
 * - `one-way`: nothing passes from the first half to the second. The other direction works.
 * - `swizzle`: each node from all others, one after the other.
 */
export type Shape = 'halves' | 'isolate' | 'minority' | 'bridge' | 'ring' | 'one-way' | 'swizzle';

/** Something that goes wrong; times are in milliseconds, `forMs` is how long it lasts. */
export type Fault =
  /** The process dies, and starts again after `forMs`. */
  | {
      readonly do: 'crash';
      readonly host: number;
      readonly network: Death;
      readonly disk: Kill['disk'];
      readonly forMs: number;
    }
  /** The peer is closed by its application, and starts again after `forMs`. */
  | { readonly do: 'stop'; readonly host: number; readonly drainMs: number; readonly forMs: number }
  /** The process is paused. Its clocks continue to run. */
  | { readonly do: 'pause'; readonly host: number; readonly forMs: number }
  /** The machine and its monotonic clock stop. The wall clock continues to run. */
  | { readonly do: 'suspend'; readonly host: number; readonly forMs: number }
  /** Each turn takes that long. */
  | {
      readonly do: 'slow';
      readonly host: number;
      readonly turnUs: number;
      readonly forMs: number;
    }
  /** The wall clock is set `ms` ahead; negative: back. */
  | { readonly do: 'jump'; readonly host: number; readonly ms: number }
  /** The wall clock is set ahead and back by `ms`, in turns. */
  | {
      readonly do: 'strobe';
      readonly host: number;
      readonly ms: number;
      readonly everyMs: number;
      readonly forMs: number;
    }
  /** The monotonic clock runs at another rate from now on. */
  | { readonly do: 'drift'; readonly host: number; readonly ppm: number }
  /** Nothing passes in one direction; what is sent meanwhile comes when it is over. */
  | {
      readonly do: 'hold';
      readonly from: number;
      readonly to: number;
      readonly forMs: number;
    }
  /** The connections of a pair break; each end notices after its own delay. */
  | {
      readonly do: 'reset';
      readonly a: number;
      readonly b: number;
      readonly toldMs: readonly [number, number];
    }
  /** The connections of a pair go silent; the end `told` notices at once. */
  | {
      readonly do: 'half-open';
      readonly a: number;
      readonly b: number;
      readonly told: 'a' | 'b' | 'none';
    }
  /** All connections of a host break, and both ends know. */
  | { readonly do: 'storm'; readonly host: number }
  /** Dials between a pair are refused. */
  | { readonly do: 'refuse'; readonly a: number; readonly b: number; readonly forMs: number }
  /** A direction is slower by a factor. */
  | {
      readonly do: 'lag';
      readonly from: number;
      readonly to: number;
      readonly factor: number;
      readonly extraMs: number;
      readonly forMs: number;
    }
  /** Single messages in one direction suffer a mishap, at a rate in parts per million. */
  | {
      readonly do: 'hostile';
      readonly from: number;
      readonly to: number;
      readonly mishap: Mishap;
      readonly ppm: number;
      readonly forMs: number;
    }
  /** The network is partitioned. `order` lists the hosts of the shape by index. */
  | {
      readonly do: 'partition';
      readonly shape: Shape;
      readonly order: readonly number[];
      /** Whether connections across break, or just carry nothing. */
      readonly breaks: boolean;
      /** 0: steady; else it comes and goes. */
      readonly periodMs: number;
      readonly forMs: number;
    }
  /** A second process with the id of a host starts on another machine. */
  | { readonly do: 'duplicate'; readonly host: number; readonly forMs: number }
  /** A new member joins, if the mesh has any, takes locks now and then, and leaves. */
  | { readonly do: 'join'; readonly leaves: 'close' | 'crash'; readonly forMs: number }
  /** A peer with other mesh options tries to connect. */
  | { readonly do: 'misfit'; readonly forMs: number }
  /** Writes to the disk of a host fail, or take longer. */
  | {
      readonly do: 'disk';
      readonly host: number;
      readonly extraMs: number;
      readonly fails: boolean;
      readonly forMs: number;
    };

/** The kinds of faults. */
export type FaultKind = Fault['do'];

/** When a step happens; in milliseconds from the start of the steps, or at a point. */
export type When =
  | { readonly atMs: number }
  | {
      /** At the `nth` passing (from 1), by that host, or by any where `null`. */
      readonly point: Point;
      readonly host: number | null;
      readonly nth: number;
    };

/** A fault and its moment. */
export interface FaultStep {
  readonly when: When;
  readonly act: Fault;
}

/** The peers and the network of a run. */
export interface PlanMesh {
  readonly voters: number;
  /** Peers that do not vote. */
  readonly members: number;
  readonly quorum: number;
  /** How many voters decide on each name: all of them, unless it is given. */
  readonly replicas?: number;
  readonly leaseMs: number;
  readonly prepareTimeoutMs: number;
  /** The peers' `deadlockProbeAfter`: its default, unless it is given. */
  readonly deadlockProbeMs?: number;
  /** Whether voters keep state files. */
  readonly hasDisk: boolean;
  /** Whether the steps begin when all are linked and vote; else when their processes start. */
  readonly isWarm: boolean;
  readonly latency: Latency;
  /** One for each host. */
  readonly clocks: readonly ClockSetting[];
  readonly limits: PlanLimits;
}

/** Limits of the peers. Small values exercise rare code paths. */
export interface PlanLimits {
  /** See `endingsMax` of `PeerLimits`. */
  readonly endingsMax: number;
  /** See `idleResourcesMax` of `PeerLimits`. */
  readonly idleResourcesMax: number;
  /** See `lookAhead` of `PeerLimits`. */
  readonly lookAhead: number;
  /** See `waitersMax` of `PeerLimits`. */
  readonly waitersMax: number;
}
