/**
 * A peer of lockmesh with `discover`. It starts only at `join`, so that all can start at once.
 */

import { pathToFileURL } from 'node:url';
import type { Peer, PeerOptions } from 'lockmesh';
import type { LockClient } from './lock-client.ts';
import type { DiscoverSetup } from './setup.ts';

/** The list of ports is complete from the start, so a short delay is enough. */
const discoveryDelayMs = 1_000;

export async function connectDiscover(setup: DiscoverSetup): Promise<LockClient> {
  const library = setup.entry === undefined ? 'lockmesh' : pathToFileURL(setup.entry).href;
  const { createPeer }: typeof import('lockmesh') = await import(library);
  let started: Peer | null = null;
  const peer = (): Peer => {
    if (started === null) throw new Error('The peer has not joined a mesh yet');
    return started;
  };
  return {
    join: async () => {
      started = await createPeer(optionsOf(setup));
      await started.ready();
    },
    place: () => {
      const { change, state, voters } = peer().status();
      const isSettled = state === 'ready' && change === null;
      return { votes: voters.some(({ self }) => self), voters: voters.length, isSettled };
    },
    acquire: (key) => peer().acquire(key),
    close: () => peer().close(),
  };
}

function optionsOf({ source, leaseMs }: DiscoverSetup): PeerOptions {
  const common = { lease: leaseMs, logger: false } as const;
  if (typeof source === 'string') return { ...common, discover: source };
  return {
    ...common,
    discover: async () => source.ports.map((port) => `127.0.0.1:${port}`),
    discoveryDelay: discoveryDelayMs,
    listen: { host: '127.0.0.1', port: source.port },
    secret: 'only for the benchmark',
  };
}
