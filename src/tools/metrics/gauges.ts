/**
 * The metrics that are read from the peers at each scrape.
 */

import type { Registry } from 'prom-client';
import type { Peer } from '../../peer/api/peer.ts';
import { printableName } from '../../peer/api/printable.ts';
import type { VoterStatus } from '../../peer/api/status.ts';
import type { Life } from '../../peer/driver/core-context.ts';
import type { CurrentMesh } from '../../peer/options/current-mesh.ts';
import { votersForAll } from '../../protocol/model/groups.ts';
import { observePeer } from '../observer/observe-peer.ts';
import type { JobReport, JobsReport } from '../observer/report.ts';
import { hasFailed } from '../report/job-rows.ts';
import type { Client } from './client.ts';
import type { LockMeter } from './lock-meter.ts';

export interface MeasuredPeer {
  readonly peer: Peer;
  readonly life: Readonly<Life>;
  readonly mesh: CurrentMesh;
  readonly meter: LockMeter;
  jobs(): Promise<JobsReport | null>;
}

interface Reading {
  readonly help: string;
  /** The labels for the ids in the values. */
  readonly labels?: readonly string[];
  read(measured: MeasuredPeer): Values | Promise<Values>;
}

/** One value, or a value for each peer or job. Further ids are for further labels. */
type Values = number | readonly (readonly [id: string, value: number, ...ids: string[]])[];

/** In docs/api/metrics.md, the comment of each member follows its help. */
const readings: Readonly<Record<string, Reading>> = {
  /** The locks of leaders and singletons count, too. */
  locks_held: {
    help: 'Locks that this peer holds.',
    read: ({ peer }) => peer.status().held,
  },
  /**
   * Calls for permits count, too. The metrics of calls leave out the candidates of elections and of
   * singletons with `per: 'always'`, and schedules, because their long wait is normal.
   */
  calls_waiting: {
    help: 'Calls of this peer that wait for a lock.',
    read: ({ meter }) => meter.waitingCount,
  },
  /** It is 0 if no call waits. */
  longest_wait_seconds: {
    help: 'Age of the oldest waiting call.',
    read: ({ meter }) => meter.longestWaitMs / 1_000,
  },
  /** Then `/readyz` answers 200. */
  ready: {
    help: '1 if this peer is ready.',
    read: ({ peer }) => Number(peer.health().ready),
  },
  /**
   * After `close()`, this metric and `lockmesh_voter_voting` have no series, so their alerts stay
   * silent. If a fault has closed the peer, both are 0 until you register its successor.
   */
  voters_voting: {
    help: 'Voters that vote, as this peer sees them.',
    read: ofVoters((voters) => voters.filter(({ state }) => state === 'voting').length),
  },
  voters_needed: {
    help: 'Voters that must vote, so that every name has a quorum.',
    read: ({ mesh }) => votersForAll(mesh.options),
  },
  /** The series ends when that peer is no longer a voter. */
  voter_voting: {
    help: '1 if the voter votes, as this peer sees it.',
    labels: ['voter'],
    read: ofVoters((voters) => voters.map(({ id, state }) => [id, Number(state === 'voting')])),
  },
  links: {
    help: 'Voters and members that are linked with this peer.',
    read: ({ peer }) => {
      const { members, voters } = peer.status();
      const linked = voters.filter(({ self, state }) => !self && state !== 'unreachable');
      return members.length + linked.length;
    },
  },
  round_trip_seconds: {
    help: 'Round trip to a linked voter.',
    labels: ['voter'],
    read: ({ peer }) => secondsByVoter(peer, 'roundTripMs'),
  },
  /** It is negative if that clock is behind. */
  clock_offset_seconds: {
    help: 'How far the wall clock of a linked voter is ahead.',
    labels: ['voter'],
    read: ({ peer }) => secondsByVoter(peer, 'clockOffsetMs'),
  },
  /** This is the value in force, for the thresholds of alerts. */
  lease_seconds: {
    help: 'The option lease.',
    read: ({ mesh }) => mesh.options.leaseMs / 1_000,
  },
  /** A mesh with `discover` starts at 1, and fixed voters start at 0. */
  epoch: {
    help: 'Changes of the configuration that were decided.',
    read: ({ mesh }) => mesh.state.epoch,
  },
  /** It has no series without a mesh. */
  founded_timestamp_seconds: {
    help: 'When the mesh of a peer with discover was founded.',
    read: ({ peer }) => {
      const foundedAt = peer.status().discovery?.foundedAt;
      return foundedAt ? foundedAt / 1_000 : [];
    },
  },
  changing: {
    help: '1 while a change of the configuration is under way.',
    read: ({ peer }) => Number(peer.status().change !== null),
  },
  /** It has no series between changes. */
  change_waiting_for: {
    help: '1 for each peer that the change waits for.',
    labels: ['other'],
    read: ({ peer }) => peer.status().change?.waitingFor.map((id) => [id, 1] as const) ?? [],
  },
  /**
   * At most 1,000 jobs have series: overdue jobs first, then failed runs, then the others. In each
   * part, a job comes last if it has run only once and its fire is no text. Prometheus still stores
   * each name that it has seen. So pass the id of an order as the fire, not in the name, or drop
   * such names with `metric_relabel_configs`.
   */
  jobs: {
    help: 'Jobs whose last run is known, with or without a series.',
    read: async ({ jobs }) => (await jobs())?.total ?? [],
  },
  /**
   * Each voter reports the runs of all peers, so take the `max` of each gauge of jobs. Members, and
   * voters that keep no record with `replicas`, report none. The label is `job_name`, because
   * Prometheus sets `job`.
   */
  job_last_start_timestamp_seconds: {
    help: 'When the last run of a job started.',
    ...secondsByJob('startedAt'),
  },
  job_last_duration_seconds: {
    help: 'How long the last run of a job took, if it has ended.',
    ...secondsByJob('tookMs'),
  },
  /**
   * The last 8 times count. It has no series until the second fire. For a schedule, it is the time
   * from the last due time to the next.
   */
  job_interval_seconds: {
    help: 'The longest of the recent times between two fires of a job.',
    ...secondsByJob('intervalMs'),
  },
  /**
   * `outcome` is `running`, `succeeded`, `failed`, `completed` or `unreported`: see
   * docs/api/lockmesh.observer.md#type-jobreport.
   */
  job_last_run_info: {
    help: '1, with the peer and the outcome of the last run of a job.',
    labels: ['job_name', 'ran_on', 'outcome'],
    read: ofJobs(({ name, peer, outcome }) => [[printableName(name), 1, peer, outcome]]),
  },
  /** It stays in the past while the schedule is overdue. */
  job_next_timestamp_seconds: {
    help: 'The due time that follows the last run of a schedule.',
    ...secondsByJob('next'),
  },
  job_last_attempt: {
    help: 'The number of the last attempt of a schedule, from 1 for each due time.',
    ...byJob(({ attempt }) => attempt),
  },
  /** No label has the error, because each text would be a series. `lockmesh jobs NAME` shows it. */
  job_failed: {
    help: '1 if the last attempt of a schedule failed or has no end, and no retry is expected.',
    ...byJob((job) => (job.next === undefined ? undefined : Number(hasFailed(job)))),
  },
};

function secondsByJob(
  field: 'startedAt' | 'tookMs' | 'intervalMs' | 'next',
): Omit<Reading, 'help'> {
  return byJob(({ [field]: ms }) => (typeof ms === 'number' ? ms / 1_000 : undefined));
}

/** Prometheus sets the label `job` itself. */
function byJob(measure: (job: JobReport) => number | undefined): Omit<Reading, 'help'> {
  const read = ofJobs((job) => {
    const value = measure(job);
    return value === undefined ? [] : [[printableName(job.name), value]];
  });
  return { labels: ['job_name'], read };
}

function ofJobs(read: (job: JobReport) => Exclude<Values, number>): Reading['read'] {
  return async ({ jobs }) => (await jobs())?.jobs.flatMap(read) ?? [];
}

/** A peer that was closed on purpose has no values, because it misses no voter. */
function ofVoters(read: (voters: readonly VoterStatus[]) => Values): Reading['read'] {
  return ({ life, peer }) => {
    return life.state === 'closed' && life.failure === undefined ? [] : read(peer.status().voters);
  };
}

async function secondsByVoter(peer: Peer, field: 'roundTripMs' | 'clockOffsetMs'): Promise<Values> {
  const clocks = await observePeer(peer).clocks();
  return clocks.map((clock) => [clock.peer, clock[field] / 1_000]);
}

function labelsOf(names: readonly string[], ids: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.map((name, at) => [name, ids[at] ?? '']));
}

export function registerGauges(
  registry: Registry,
  { Gauge }: Client,
  peers: ReadonlyMap<string, MeasuredPeer>,
): void {
  for (const [name, { help, labels: names = [], read }] of Object.entries(readings)) {
    new Gauge({
      name: `lockmesh_${name}`,
      help,
      labelNames: ['mesh', 'peer', ...names],
      registers: [registry],
      async collect() {
        const all = await Promise.all(
          [...peers.values()].map(async (each) => [each.meter.labels, await read(each)] as const),
        );
        this.reset();
        for (const [labels, values] of all) {
          if (typeof values === 'number') this.set(labels, values);
          else
            for (const [id, value, ...ids] of values)
              this.set({ ...labels, ...labelsOf(names, [id, ...ids]) }, value);
        }
      },
    });
  }
}
