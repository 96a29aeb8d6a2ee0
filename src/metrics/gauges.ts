/**
 * The metrics that are read from the peers at each scrape.
 */

import type { Registry } from 'prom-client';
import { observePeer } from '../observer/observe-peer.ts';
import type { Peer } from '../peer/api/peer.ts';
import type { VoterStatus } from '../peer/api/status.ts';
import type { Life } from '../peer/driver/peer-context.ts';
import type { CurrentMesh } from '../peer/options/current-mesh.ts';
import { votersForAll } from '../protocol/model/groups.ts';
import type { Client } from './client.ts';
import type { LockMeter } from './lock-meter.ts';

export interface MeasuredPeer {
  readonly peer: Peer;
  readonly life: Readonly<Life>;
  readonly mesh: CurrentMesh;
  readonly meter: LockMeter;
}

interface Reading {
  readonly help: string;
  /** The label for the ids in the values; `voter` by default. */
  readonly label?: string;
  read(measured: MeasuredPeer): Values | Promise<Values>;
}

/** One value, or a value for each peer. */
type Values = number | readonly (readonly [id: string, value: number])[];

const readings: Readonly<Record<string, Reading>> = {
  locks_held: {
    help: 'Locks that this peer holds.',
    read: ({ peer }) => peer.status().held,
  },
  calls_waiting: {
    help: 'Calls of this peer that wait for a lock.',
    read: ({ meter }) => meter.waitingCount,
  },
  longest_wait_seconds: {
    help: 'Age of the oldest waiting call.',
    read: ({ meter }) => meter.longestWaitMs / 1_000,
  },
  ready: {
    help: '1 if this peer is ready.',
    read: ({ peer }) => Number(peer.health().ready),
  },
  voters_voting: {
    help: 'Voters that vote, as this peer sees them.',
    read: ofVoters((voters) => voters.filter(({ state }) => state === 'voting').length),
  },
  voters_needed: {
    help: 'Voters that must vote, so that every name has a quorum.',
    read: ({ mesh }) => votersForAll(mesh.options),
  },
  voter_voting: {
    help: '1 if the voter votes, as this peer sees it.',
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
    read: ({ peer }) => secondsByVoter(peer, 'roundTripMs'),
  },
  clock_offset_seconds: {
    help: 'How far the wall clock of a linked voter is ahead.',
    read: ({ peer }) => secondsByVoter(peer, 'clockOffsetMs'),
  },
  lease_seconds: {
    help: 'The option lease.',
    read: ({ mesh }) => mesh.options.leaseMs / 1_000,
  },
  epoch: {
    help: 'Changes of the configuration that were decided.',
    read: ({ mesh }) => mesh.state.epoch,
  },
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
  change_waiting_for: {
    help: '1 for each peer that the change waits for.',
    label: 'other',
    read: ({ peer }) => peer.status().change?.waitingFor.map((id) => [id, 1] as const) ?? [],
  },
};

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

export function registerGauges(
  registry: Registry,
  { Gauge }: Client,
  peers: ReadonlyMap<string, MeasuredPeer>,
): void {
  for (const [name, { help, label = 'voter', read }] of Object.entries(readings)) {
    new Gauge({
      name: `lockmesh_${name}`,
      help,
      labelNames: ['mesh', 'peer', label],
      registers: [registry],
      async collect() {
        const all = await Promise.all(
          [...peers.values()].map(async (each) => [each.meter.labels, await read(each)] as const),
        );
        this.reset();
        for (const [labels, values] of all) {
          if (typeof values === 'number') this.set(labels, values);
          else for (const [id, value] of values) this.set({ ...labels, [label]: id }, value);
        }
      },
    });
  }
}
