/** For programs that also run on 0.9.0 and older releases. Each process loads only one version. */

import type { Peer } from '../../src/peer/api/peer.ts';
import type { SingletonOptions } from '../../src/peer/api/singleton.ts';

let isOldRelease: boolean | undefined;

/** @returns the options, with `per: 'fire'` if the peer is too old for the other values */
export function compatible(
  peer: Pick<Peer, 'singleton'>,
  options: SingletonOptions,
): SingletonOptions {
  isOldRelease ??= rejectsPerId(peer);
  return isOldRelease ? { ...options, per: 'fire' } : options;
}

function rejectsPerId(peer: Pick<Peer, 'singleton'>): boolean {
  try {
    peer.singleton('never called', () => {}, { per: 'id', remember: 1_000 });
    return false;
  } catch (error) {
    if (error instanceof TypeError) return true;
    throw error;
  }
}
