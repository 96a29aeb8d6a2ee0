/**
 * A peer of lockmesh with `discover`. It starts only at `join`, so that all can start at once.
 */

import { pathToFileURL } from 'node:url';
import type { Peer } from 'lockmesh';
import { type LockClient, leaseMs } from './lock-client.ts';
import type { DiscoverSetup } from './setup.ts';

export async function connectDiscover(setup: DiscoverSetup): Promise<LockClient> {
  const library = pathToFileURL(setup.entry).href;
  const { createPeer }: typeof import('lockmesh') = await import(library);
  let started: Peer | null = null;
  const peer = (): Peer => {
    if (started === null) throw new Error('The peer has not joined a mesh yet');
    return started;
  };
  return {
    join: async () => {
      started = await createPeer({ discover: setup.directory, lease: leaseMs, logger: false });
      await started.ready();
    },
    place: () => {
      const { change, state, voters } = peer().status();
      const isSettled = state === 'ready' && change === null;
      return { voters: voters.length, isSettled };
    },
    acquire: (key) => peer().acquire(key),
    close: () => peer().close(),
  };
}
