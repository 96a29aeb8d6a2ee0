/**
 * The counters and histograms of one registry. All its peers share them, with different labels.
 */

import type { Counter, Histogram, Registry } from 'prom-client';
import type { Client } from './client.ts';

/** Every metric has these labels. No label contains a lock name. */
export type PeerLabels = Readonly<Record<'mesh' | 'peer', string>>;

export interface Instruments {
  readonly grants: Counter;
  readonly failures: Counter;
  readonly losses: Counter;
  readonly refusals: Counter;
  readonly fires: Counter;
  readonly acquire: Histogram;
  readonly hold: Histogram;
  readonly handOver: Histogram;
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
