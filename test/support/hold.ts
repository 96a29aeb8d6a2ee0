/** Gives a scheduled run or a leader's term the `name` and `held` properties of a lock. */

import type { LeaderTerm, Lock } from '../../src/peer/index.ts';

/** A lock, or a hold that only the peer can release. */
export type Hold = Pick<Lock, 'held' | 'name' | 'signal' | 'token'> &
  Partial<Pick<Lock, 'release'>>;

export function holdOf(name: string, source: LeaderTerm): Hold {
  return {
    name,
    signal: source.signal,
    token: source.token,
    get held(): boolean {
      try {
        source.throwIfLost();
        return true;
      } catch {
        return false;
      }
    },
  };
}
