/**
 * Defines the Prometheus counters and histograms. All peers in a registry share them, each with its
 * own labels.
 */

import type { Counter, Histogram, Registry } from 'prom-client';
import type { Client } from './client.ts';

/**
 * Every metric describes a single peer and has the `mesh` and `peer` labels. Lock names never
 * appear in labels. To enable metrics, call `registerMetrics` (see docs/api/lockmesh.metrics.md).
 *
 * If you use `discover`, every process gets a new `peer` label value. Counters are not reset when a
 * peer joins or bootstraps a new mesh. Registering a new peer removes the series of any closed
 * peers in the same mesh.
 */
export type PeerLabels = Readonly<Record<'mesh' | 'peer', string>>;

/** Counters and histograms. Each member's comment follows its help text in docs/api/metrics.md. */
export interface Instruments {
  /** Includes semaphore permits and leader locks. */
  readonly grants: Counter;
  /**
   * `reason` is `timeout`, `no-quorum`, `deadlock`, `overloaded`, `closed`, `aborted` or `busy`. A
   * call that returned `null` counts as `busy`.
   */
  readonly failures: Counter;
  /** `reason` is `lease`, `max-hold`, `stolen`, `restarted` or `failed`. */
  readonly losses: Counter;
  /**
   * Includes connections refused by either side, with a `reason` such as `secret`, `mesh` or
   * `version`. During discovery, a refusal is counted by the peer that opened the connection.
   */
  readonly refusals: Counter;
  /**
   * `outcome` is `succeeded`, `failed` or `completed` for a run on this peer. If this peer decided
   * to skip a run, `outcome` is `overlap` or `too-old`, and the peer logs the name of the job. Each
   * attempt of a `schedule()` job counts as a separate run, so a failed attempt is counted even if
   * a retry succeeds. Use `sum` across all peers to get the total for the mesh.
   */
  readonly jobRuns: Counter;
  readonly acquire: Histogram;
  readonly hold: Histogram;
  /**
   * Every voter measures the handoffs of all peers, so do not sum the counts across voters. A
   * sample can be off by the one-way network latency. Takeovers after a crash are not measured. If
   * a lock passes between two callers on the same peer without a network message, voters on other
   * instances cannot measure that handoff.
   */
  readonly handoff: Histogram;
  /** Measured with a timer that runs every 100 ms. */
  readonly eventLoop: Histogram;
}

/** Histogram bucket bounds, in seconds. */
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
    failures: new Counter(
      describe('failures_total', 'Calls that did not acquire a lock.', 'reason'),
    ),
    losses: new Counter(
      describe('losses_total', 'Locks lost before they were released.', 'reason'),
    ),
    refusals: new Counter(describe('refusals_total', 'Refused connections.', 'reason')),
    jobRuns: new Counter(describe('job_fires_total', 'Finished and skipped job runs.', 'outcome')),
    acquire: seconds('acquire_duration', 'Time taken to acquire a lock.'),
    hold: seconds('hold_duration', 'How long each lock was held before it was released or lost.'),
    handoff: seconds(
      'handover_duration',
      'Time from the release of a lock until it is granted to the next waiter.',
      shortBuckets,
    ),
    eventLoop: seconds('event_loop_delay', 'Event loop delay.'),
  };
}
