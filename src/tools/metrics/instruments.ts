/**
 * The counters and histograms of one registry. All its peers share them, with different labels.
 */

import type { Counter, Histogram, Registry } from 'prom-client';
import type { Client } from './client.ts';

/**
 * Each metric describes one peer, and has the labels `mesh` and `peer`. No label contains the name
 * of a lock. `registerMetrics` adds the metrics: see docs/api/lockmesh.metrics.md.
 *
 * With `discover`, each process has a new `peer` label. Counters go on if the peer joins or founds
 * a new mesh. If you register a new peer, the series of the closed peers of its mesh end.
 */
export type PeerLabels = Readonly<Record<'mesh' | 'peer', string>>;

/** In docs/api/metrics.md, the comment of each member follows its help. */
export interface Instruments {
  /** Permits and the locks of leaders count, too. */
  readonly grants: Counter;
  /**
   * `reason` is `timeout`, `no-quorum`, `deadlock`, `overloaded`, `closed`, `aborted`, or `busy`
   * for a `null`.
   */
  readonly failures: Counter;
  /** `reason` is `lease`, `max-hold`, `stolen`, `restarted` or `failed`. */
  readonly losses: Counter;
  /**
   * Either side may have refused, for a `reason` such as `secret`, `mesh` or `version`. In
   * discovery, the side that dials counts them.
   */
  readonly refusals: Counter;
  /**
   * A run on this peer is `succeeded`, `failed` or `completed`. A fire that this peer skipped for
   * all peers is `overlap` or `too-old`, and the log names its job. Take the `sum` of all peers.
   * Each attempt of a schedule counts, also if a retry mends it.
   */
  readonly fires: Counter;
  readonly acquire: Histogram;
  readonly hold: Histogram;
  /**
   * Each voter times the hand-overs of all peers, so do not add up their counts. A sample can be
   * off by one network trip. A takeover after a crash is not timed. Neither is a hand-over within
   * another peer that sends no message.
   */
  readonly handOver: Histogram;
  /** The timer runs every 100 ms. */
  readonly eventLoop: Histogram;
}

/** In seconds. */
const shortBuckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];
const longBuckets = [...shortBuckets, 60, 300, 900, 3_600];

export function createInstruments(registry: Registry, { Counter, Histogram }: Client): Instruments {
  const describe = (name: string, help: string, ...labels: string[]) => {
    const labelNames = ['mesh', 'peer', ...labels];
    return { name: `lockmesh_${name}`, help, labelNames, registers: [registry] };
  };
  const seconds = (name: string, help: string, buckets = longBuckets) => {
    return new Histogram({ ...describe(`${name}_seconds`, help), buckets });
  };
  return {
    grants: new Counter(describe('grants_total', 'Locks granted to this peer.')),
    failures: new Counter(describe('failures_total', 'Calls that got no lock.', 'reason')),
    losses: new Counter(describe('losses_total', 'Locks lost before their release.', 'reason')),
    refusals: new Counter(describe('refusals_total', 'Refused connections.', 'reason')),
    fires: new Counter(describe('job_fires_total', 'Runs that ended, and skips.', 'outcome')),
    acquire: seconds('acquire_duration', 'Time from a call to its grant.'),
    hold: seconds('hold_duration', 'Time from a grant to its release or loss.'),
    handOver: seconds(
      'handover_duration',
      "Time from a release to a waiter's grant.",
      shortBuckets,
    ),
    eventLoop: seconds('event_loop_delay', 'How late a timer ran.'),
  };
}
